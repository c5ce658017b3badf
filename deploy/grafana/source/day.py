"""The dashboard of the latest settlement day: how far is it, and what holds it up?"""

from model import Colour, Dashboard, Panel, Query, Text
from queries import current, metric, rate
from service import SERVICE

# The label of each state in `registry_day_state`, with its words and its colour.
DAY_STATES: list[tuple[str, Text, Colour]] = [
    ("open", Text("Open", "日初完成"), "blue"),
    ("closed", Text("Closed", "已收齐"), "purple"),
    ("cleared", Text("Cleared", "已清算"), "yellow"),
    ("confirmed", Text("Confirmed", "已确认"), "purple"),
    ("delivered", Text("Delivered", "已交收"), "blue"),
    ("final", Text("Final", "日终完成"), "green"),
    ("disputed", Text("Disputed", "有争议"), "red"),
    ("suspended", Text("Suspended", "已中止"), "red"),
]
NO_DAY: dict[int, tuple[Text, Colour]] = {0: (Text("No day yet", "尚无结算日"), "gray")}
STATE_WORDS = NO_DAY | {
    number: (words, colour) for number, (_, words, colour) in enumerate(DAY_STATES, start=1)
}
# Grafana translates and colours only values, so each state is converted to its number.
NUMBERED_STATES = " or ".join(
    metric("day_state", f'state="{label}"') + f" * {number}"
    for number, (label, _, _) in enumerate(DAY_STATES, start=1)
)
STATE_NUMBER = f"sum({current(NUMBERED_STATES)})"
SETTLEMENT = 'method=~"SettlementService/.*"'


def trades(status: str) -> str:
    return "sum(" + current(metric("day_trades", f'status="{status}"')) + ")"


DATE = Panel(
    "stat",
    Text("Settlement day", "结算日"),
    Text("The date of the day that was opened last.", "最近一次完成日初处理的结算日。"),
    # Noon of that date, in milliseconds.
    [Query(f"clamp_min(max({current(metric('day_end_timestamp_seconds'))}) - 43200, 0) * 1000")],
    unit="time:YYYY-MM-DD",
    states=NO_DAY,
)

STATE = Panel(
    "stat",
    Text("State", "结算进度"),
    Text(
        "A day is open, closed, cleared, confirmed, delivered and then final. `registryctl day "
        "show` gives the details.",
        "结算日依次经过日初完成、已收齐、已清算、已确认、已交收和日终完成。运行 `registryctl day show` 查看详情。",
    ),
    [Query(STATE_NUMBER)],
    states=STATE_WORDS,
)

TOPUP_DEADLINE = Panel(
    "stat",
    Text("Top-up deadline", "补足截止时间"),
    Text("Held trades can be topped up until this time.", "暂缓交收的成交须在此时间之前补足。"),
    [Query(f"max({current(metric('day_topup_deadline_timestamp_seconds'))}) * 1000")],
    unit="time:MM-DD HH:mm",
    states={0: (Text("Not set", "尚未确定"), "gray")},
)

PENDING = Text("Pending trades", "待交收笔数")
DELIVERED = Text("Delivered trades", "已交收笔数")
HELD = Text("Held trades", "暂缓交收笔数")
FAILED = Text("Failed trades", "交收失败笔数")

COUNTS = [
    Panel(
        "stat",
        PENDING,
        Text("Trades whose delivery was not attempted yet.", "已接收但尚未办理交收的成交。"),
        [Query(trades("pending"))],
    ),
    Panel(
        "stat",
        DELIVERED,
        Text("Trades whose allowances and money have moved.", "已完成货银对付的成交。"),
        [Query(trades("delivered"))],
    ),
    Panel(
        "stat",
        HELD,
        Text(
            "Trades that could not be delivered yet. `registryctl day held` lists the causes.",
            "暂时无法交收的成交。运行 `registryctl day held` 查看原因。",
        ),
        [Query(trades("held"))],
        colour="green",
        thresholds=[(1, "orange")],
    ),
    Panel(
        "stat",
        FAILED,
        Text("Trades that will never be delivered.", "最终未能交收的成交。"),
        [Query(trades("failed"))],
        colour="green",
        thresholds=[(1, "red")],
    ),
    Panel(
        "stat",
        Text("Open objections", "未处理的异议"),
        Text(
            "Unresolved objections to the day's statements.", "对当日结算单提出且尚未处理的异议。"
        ),
        [Query(f"max({current(metric('day_open_objections'))})")],
        colour="green",
        thresholds=[(1, "orange")],
    ),
]

DAY_ALARMS = metric(
    "alarm",
    'code=~"DAY_LATE|DAY_DISPUTED|CALENDAR_MISSING|BANK_SHORT|BRIDGE_WAITS|OFFSET_REFUSED|'
    'CHECKPOINTS_STALL"',
)
# The leader alone raises some alarms, so the alarms of all nodes count, except cut-off nodes.
OUTDATED_NODES = f"{metric('serving')} == 0 and on () {metric('serving')} == 1"
ALARMS_BY_CODE = f"max by (code) ({DAY_ALARMS} unless on (instance) ({OUTDATED_NODES}))"

ALARM_COUNT = Panel(
    "stat",
    Text("Business alarms", "业务告警数"),
    Text(
        "Active alarms about the day, the calendar, the CCER registry and log checkpoints.",
        "有关结算日、交易日历、CCER 注册登记系统和日志检查点的当前告警。",
    ),
    [Query(f"sum({ALARMS_BY_CODE})")],
    colour="green",
    thresholds=[(1, "red")],
)

PROGRESS = Panel(
    "timeline",
    Text("Progress of the day", "结算进度变化"),
    Text(
        "The day's state over time. A state that lasts less than one scrape may be missing.",
        "结算日状态随时间的变化。短于一个采集周期的状态可能不会显示。",
    ),
    [Query(STATE_NUMBER, Text("state", "状态"))],
    states=STATE_WORDS,
)

ALARM_HISTORY = Panel(
    "timeline",
    Text("History of business alarms", "业务告警记录"),
    Text(
        "`registryctl runbook CODE` prints the remedy for an alarm.",
        "运行 `registryctl runbook CODE` 查看告警的处置方法。",
    ),
    [Query(ALARMS_BY_CODE, "{{code}}")],
    states={0: (Text("OK", "正常"), "green"), 1: (Text("Active", "告警"), "red")},
)

TRADES = Panel(
    "graph",
    Text("Trades by status", "各状态的成交笔数"),
    Text("The counts restart when a day is opened.", "每次日初处理后重新计数。"),
    [
        Query(trades("pending"), PENDING),
        Query(trades("delivered"), DELIVERED),
        Query(trades("held"), HELD),
        Query(trades("failed"), FAILED),
    ],
    decimals=0,
)


def settlement_total(part: str) -> str:
    """Includes nodes that are down, because the node that settled the day may have failed since."""
    counter = metric(f"request_duration_seconds_{part}", SETTLEMENT)
    return f"sum by (method) (last_over_time({counter}[1d]))"


DURATIONS = Panel(
    "table",
    Text("Mean duration of settlement calls", "结算类调用的平均耗时"),
    Text(
        "The mean time until the response, since the nodes started. For a response that is a "
        "stream, such as that of DeliverDay, it is the time until the stream begins.",
        "节点启动以来各调用的平均响应时间。流式响应（如 DeliverDay）只计至开始返回为止。",
    ),
    [Query(f"{settlement_total('sum')} / {settlement_total('count')}")],
    unit="s",
    columns={"method": Text("Call", "调用"), "Value": Text("Mean duration", "平均耗时")},
)

BUSINESS = 'method=~"(Settlement|Cash)Service/.*"'

CALLS = Panel(
    "graph",
    Text("Settlement and cash calls per second", "每秒结算与资金调用数"),
    Text(
        "Calls of the exchange, the banks and the registry officers. The first call of a method "
        "after a node's start is not counted.",
        "交易机构、结算银行和登记人员的调用。节点启动后每个方法的首次调用不计入。",
    ),
    [Query(f"sum by (method) ({rate('request_duration_seconds_count', BUSINESS)})", "{{method}}")],
    unit="short",
)

ERRORS = Panel(
    "graph",
    Text("Settlement and cash errors per second", "每秒结算与资金调用错误数"),
    Text(
        "A call has failed if the registry could not respond. A call is refused if the caller must "
        "correct it, or is redirected to the leader.",
        "“失败”指登记系统未能响应；“被拒绝”指调用方须更正请求，或请求被转往主节点。",
    ),
    [
        Query("sum(" + rate("request_errors_total", f'{BUSINESS},kind="{kind}"') + ")", legend)
        for kind, legend in [
            ("refused", Text("refused", "被拒绝")),
            ("failed", Text("failed", "失败")),
        ]
    ],
    unit="short",
)

DASHBOARD = Dashboard(
    "day",
    Text("Registry: the settlement day", "登记系统：结算日"),
    "12h",
    [
        [DATE, STATE, TOPUP_DEADLINE, SERVICE],
        [*COUNTS, ALARM_COUNT],
        [PROGRESS, ALARM_HISTORY],
        [TRADES, DURATIONS],
        [CALLS, ERRORS],
    ],
)
