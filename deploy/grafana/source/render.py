"""Converts a dashboard's description to JSON, through Grafana's own typed builders."""

import json
from typing import TypeVar

from grafana_foundation_sdk.builders import common as options
from grafana_foundation_sdk.builders import (
    dashboard,
    prometheus,
    stat,
    statetimeline,
    table,
    timeseries,
)
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.models import common
from grafana_foundation_sdk.models import dashboard as schema
from grafana_foundation_sdk.models.prometheus import PromQueryFormat
from model import Dashboard, Language, Panel, Text

DATA_SOURCE = schema.DataSourceRef(type_val="prometheus", uid="${datasource}")
GRID_COLUMNS = 24
HEIGHTS = {"stat": 4, "graph": 8, "timeline": 7, "table": 9}

AnyPanel = stat.Panel | timeseries.Panel | statetimeline.Panel | table.Panel
Builder = TypeVar("Builder", stat.Panel, timeseries.Panel, statetimeline.Panel, table.Panel)


def render(board: Dashboard, language: Language) -> str:
    tag = f"registry-{language}"
    siblings = dashboard.DashboardLink("").type(schema.DashboardLinkType.DASHBOARDS).tags([tag])
    builder = (
        dashboard.Dashboard(board.title.say(language))
        .uid(f"registry-{board.name}-{language}")
        .tags([tag])
        .timezone("Asia/Shanghai")
        .time(f"now-{board.time_range}", "now")
        .refresh("30s")
        .tooltip(schema.DashboardCursorSync.CROSSHAIR)
        .link(siblings.include_vars(True))
        .with_variable(
            dashboard.DatasourceVariable("datasource")
            .label(Text("Data source", "数据源").say(language))
            .type("prometheus")
        )
        .with_variable(
            dashboard.QueryVariable("job")
            .label(Text("Cluster", "集群").say(language))
            .datasource(DATA_SOURCE)
            .query("label_values(registry_node_info, job)")
            .refresh(schema.VariableRefresh.ON_TIME_RANGE_CHANGED)
        )
    )
    panels = [(panel, row) for row in board.rows for panel in row]
    for number, (panel, row) in enumerate(panels, start=1):
        if GRID_COLUMNS % len(row):
            raise ValueError(f"the row of {panel.title.en!r} cannot be divided into equal widths")
        height = max(HEIGHTS[neighbour.kind] for neighbour in row)
        built = build_panel(panel, language)
        builder.with_panel(built.id(number).span(GRID_COLUMNS // len(row)).height(height))
    return json.dumps(builder.build(), cls=JSONEncoder, ensure_ascii=False, indent=1) + "\n"


def build_panel(panel: Panel, language: Language) -> AnyPanel:
    match panel.kind:
        case "stat":
            return with_basics(build_stat(panel, language), panel, language)
        case "graph":
            return with_basics(build_graph(), panel, language)
        case "timeline":
            return with_basics(build_timeline(panel, language), panel, language)
        case "table":
            return with_basics(build_table(panel, language), panel, language)


def with_basics(builder: Builder, panel: Panel, language: Language) -> Builder:
    builder.title(panel.title.say(language)).description(panel.description.say(language))
    builder.datasource(DATA_SOURCE).no_value(panel.empty.say(language))
    # A table's unit applies only to its value, because Grafana would format numeric labels too.
    if panel.kind != "table":
        builder.unit(panel.unit)
    if panel.decimals is not None:
        builder.decimals(panel.decimals)
    for letter, query in zip("ABCDEFGH", panel.queries, strict=False):
        legend = query.legend if isinstance(query.legend, str) else query.legend.say(language)
        target = prometheus.Dataquery().ref_id(letter).expr(query.expression).legend_format(legend)
        # A range query would keep showing the last value of a series that has disappeared.
        target = target.instant() if panel.kind in ("stat", "table") else target.range()
        if panel.kind == "table":
            target.format(PromQueryFormat.TABLE)
        builder.with_target(target)
    return builder


def value_mappings(panel: Panel, language: Language) -> list[schema.ValueMapping]:
    results = {
        str(value): schema.ValueMappingResult(text.say(language), colour, index=index)
        for index, (value, (text, colour)) in enumerate(panel.states.items())
    }
    return [schema.ValueMap(results)] if results else []


def build_stat(panel: Panel, language: Language) -> stat.Panel:
    steps = [schema.Threshold(None, panel.colour)]
    steps += [schema.Threshold(value, colour) for value, colour in panel.thresholds]
    # Missing data must not get the colour of a healthy value.
    missing = schema.SpecialValueMap(
        schema.DashboardSpecialValueMapOptions(
            schema.SpecialValueMatch.NULL_AND_NAN,
            schema.ValueMappingResult(panel.empty.say(language), "gray"),
        )
    )
    has_legend = any(query.legend for query in panel.queries)
    mode = common.BigValueTextMode.VALUE_AND_NAME if has_legend else common.BigValueTextMode.VALUE
    return (
        stat.Panel()
        .reduce_options(options.ReduceDataOptions().calcs(["lastNotNull"]))
        .graph_mode(common.BigValueGraphMode.NONE)
        .color_mode(common.BigValueColorMode.VALUE)
        .text_mode(common.BigValueTextMode.NAME if panel.shows_name else mode)
        .orientation(common.VizOrientation.AUTO)
        .color_scheme(dashboard.FieldColor().mode(schema.FieldColorModeId.THRESHOLDS))
        .thresholds(dashboard.ThresholdsConfig().mode(schema.ThresholdsMode.ABSOLUTE).steps(steps))
        .mappings([*value_mappings(panel, language), missing])
    )


def legend(is_shown: bool) -> options.VizLegendOptions:
    listed = options.VizLegendOptions().display_mode(common.LegendDisplayMode.LIST)
    return listed.placement(common.LegendPlacement.BOTTOM).show_legend(is_shown)


def build_graph() -> timeseries.Panel:
    tooltip = options.VizTooltipOptions().mode(common.TooltipDisplayMode.MULTI)
    return (
        timeseries.Panel()
        .color_scheme(dashboard.FieldColor().mode(schema.FieldColorModeId.PALETTE_CLASSIC))
        .legend(legend(True))
        .tooltip(tooltip.sort(common.SortOrder.DESCENDING))
        .min(0)
    )


def build_timeline(panel: Panel, language: Language) -> statetimeline.Panel:
    # With the default colour scheme, Grafana would show threshold ranges instead of the states.
    colours = dashboard.FieldColor().mode(schema.FieldColorModeId.FIXED).fixed_color("gray")
    return (
        statetimeline.Panel()
        .color_scheme(colours)
        .mappings(value_mappings(panel, language))
        .merge_values(True)
        .show_value(common.VisibilityMode.AUTO)
        .legend(legend(False))
    )


def build_table(panel: Panel, language: Language) -> table.Panel:
    titles = {label: title.say(language) for label, title in panel.columns.items()}
    arrangement = {
        "excludeByName": {"Time": True, "Value": "Value" not in titles},
        "indexByName": {label: index for index, label in enumerate(titles)},
        "renameByName": titles,
    }
    builder = table.Panel().show_header(True)
    builder.with_transformation(schema.DataTransformerConfig("organize", options=arrangement))
    builder.sort_by([options.TableSortByFieldState().display_name(next(iter(titles.values())))])
    if "Value" in titles:
        properties = [schema.DynamicConfigValue("unit", panel.unit)]
        if panel.states:
            properties += [
                schema.DynamicConfigValue("mappings", value_mappings(panel, language)),
                schema.DynamicConfigValue("custom.cellOptions", {"type": "color-text"}),
            ]
        builder.override_by_name(titles["Value"], properties)
    return builder
