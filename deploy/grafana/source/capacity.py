"""The dashboard for planning: which resource will run out first?"""

from model import Dashboard, Panel, Query, Text
from queries import by_node, metric, rate

FREE = metric("disk_free_bytes")
MEMORY = metric("process_resident_memory_bytes")
CLIENT_SHARE = f"{metric('client_resources_used')} / {metric('client_resources_limit')}"


def node_graph(title: Text, description: Text, expression: str, unit: str) -> Panel:
    """Returns a graph with one line for each node."""
    query = Query(f"max by (node) ({by_node(expression)})", "{{node}}")
    return Panel("graph", title, description, [query], unit=unit)


FULLEST_DISK = Panel(
    "stat",
    Text("Fullest disk", "最高磁盘使用率"),
    Text(
        "The highest usage of any node's data disk. A node raises DISK_LOW above 95%.",
        "各节点数据盘使用率的最高值。超过 95% 时节点发出 DISK_LOW 告警。",
    ),
    [Query(f"max(1 - {FREE} / {metric('disk_size_bytes')})")],
    unit="percentunit",
    decimals=0,
    colour="green",
    thresholds=[(0.8, "orange"), (0.95, "red")],
)

DAYS_UNTIL_FULL = Panel(
    "stat",
    Text("Days until a disk is full", "磁盘预计可用天数"),
    Text(
        "An estimate that continues the trend of the last 24 hours.",
        "按最近 24 小时的增长趋势估算。",
    ),
    # A disk that does not fill is treated as filling at one byte per second.
    [Query(f"clamp_max(floor(min({FREE} / clamp_min(-deriv({FREE}[1d]), 1)) / 86400), 365)")],
    states={365: (Text("Over a year", "一年以上"), "green")},
    colour="red",
    thresholds=[(7, "orange"), (30, "green")],
)

LARGEST_PROCESS = Panel(
    "stat",
    Text("Largest node in memory", "最高内存占用"),
    Text("The highest resident memory of any node.", "各节点进程常驻内存的最高值。"),
    [Query(f"max({MEMORY})")],
    unit="bytes",
)

CLOSEST_LIMIT = Panel(
    "stat",
    Text("Closest client limit", "最高客户端限额使用率"),
    Text(
        "The highest usage of any limit that a node sets for all callers together.",
        "各节点对全部调用方合计设定的各项限额中，使用率的最高值。",
    ),
    [Query(f"max({CLIENT_SHARE})")],
    unit="percentunit",
    decimals=0,
    colour="green",
    thresholds=[(0.7, "orange"), (0.9, "red")],
)

DISK = node_graph(
    Text("Free disk space", "磁盘剩余空间"),
    Text(
        "Free space on the disk of each node's data folder.", "各节点数据目录所在磁盘的剩余空间。"
    ),
    FREE,
    "bytes",
)

MEMORY_GRAPH = node_graph(
    Text("Memory", "内存占用"),
    Text("The resident memory of each node.", "各节点进程的常驻内存。"),
    MEMORY,
    "bytes",
)

FSYNC_LATENCY = node_graph(
    Text("Mean fsync latency", "fsync 平均耗时"),
    Text(
        "Every write waits for an fsync of the Raft log on a quorum of nodes.",
        "每笔写入都须等待法定多数节点将 Raft 日志落盘。",
    ),
    f"{rate('log_fsync_seconds_total')} / {rate('log_fsyncs_total')}",
    "s",
)

FSYNC_SHARE = node_graph(
    Text("Share of time spent in fsync", "fsync 耗时占比"),
    Text(
        "Near 100%, the disk is never idle, and further writes wait longer.",
        "接近 100% 时磁盘已无空闲，新增写入的等待时间将变长。",
    ),
    rate("log_fsync_seconds_total"),
    "percentunit",
)

LOG_BYTES = node_graph(
    Text("Raft log growth", "Raft 日志写入速率"),
    Text("The bytes that each node appends to its log.", "各节点每秒追加到日志的字节数。"),
    rate("log_appended_bytes_total"),
    "binBps",
)

COMMANDS = node_graph(
    Text("Commands per second", "每秒执行的指令数"),
    Text(
        "The commands that each node applies to the ledger. One command can carry many trades.",
        "各节点每秒在账本上执行的指令数。一条指令可包含多笔成交。",
    ),
    rate("commands_applied_total"),
    "short",
)

CALLS = node_graph(
    Text("Calls per second", "每秒调用数"),
    Text("The calls that each node receives from clients.", "各节点每秒收到的客户端调用数。"),
    f"sum by (instance) ({rate('request_duration_seconds_count')})",
    "short",
)

READ_ROUNDS = node_graph(
    Text("Mean quorum round of a read", "一致性读的平均确认耗时"),
    Text(
        "A linearizable read waits until a quorum has confirmed the leader. The graph has gaps "
        "while there are no such reads.",
        "线性一致读须等待法定多数确认主节点。没有此类读取的时段不显示数据。",
    ),
    f"{rate('read_round_seconds_total')} / {rate('read_rounds_total')}",
    "s",
)

CLIENT_LIMITS = Panel(
    "graph",
    Text("Usage of client limits", "客户端限额使用率"),
    Text(
        "The usage of each limit on the busiest node. A single caller can reach its own, lower "
        "limit earlier, which raises LIMIT_REACHED.",
        "各项限额在最繁忙节点上的使用率。单个调用方可能先达到其自身较低的限额，此时节点发出 LIMIT_REACHED 告警。",
    ),
    [Query(f"max by (resource) ({CLIENT_SHARE})", "{{resource}}")],
    unit="percentunit",
)

SNAPSHOTS = node_graph(
    Text("Log entries since the last snapshot", "上次快照以来的日志条数"),
    Text(
        "A node keeps these entries on disk until it takes its next snapshot.",
        "节点在生成下一个快照之前，须在磁盘上保留这些日志。",
    ),
    f"{metric('last_log_index')} - {metric('snapshot_log_index')}",
    "locale",
)

UPTIME = node_graph(
    Text("Time since the node started", "节点运行时长"),
    Text("A drop to zero shows a restart.", "曲线归零表示节点曾重启。"),
    f"time() - {metric('process_start_time_seconds')}",
    "s",
)

DASHBOARD = Dashboard(
    "capacity",
    Text("Registry: capacity", "登记系统：容量"),
    "7d",
    [
        [FULLEST_DISK, DAYS_UNTIL_FULL, LARGEST_PROCESS, CLOSEST_LIMIT],
        [DISK, MEMORY_GRAPH],
        [FSYNC_LATENCY, FSYNC_SHARE, READ_ROUNDS],
        [CALLS, COMMANDS, LOG_BYTES],
        [CLIENT_LIMITS, SNAPSHOTS, UPTIME],
    ],
)
