"""Describes a dashboard in both languages. `render` turns the description into Grafana's JSON."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal

Language = Literal["en", "zh"]
Colour = Literal["green", "blue", "purple", "yellow", "orange", "red", "gray", "text"]


@dataclass(frozen=True)
class Text:
    en: str
    zh: str

    def say(self, language: Language) -> str:
        return self.en if language == "en" else self.zh


@dataclass(frozen=True)
class Query:
    expression: str
    legend: Text | str = ""


@dataclass(frozen=True)
class Panel:
    kind: Literal["stat", "graph", "timeline", "table"]
    title: Text
    description: Text
    queries: Sequence[Query]
    # A unit id of Grafana, such as "s" or "bytes".
    unit: str = "locale"
    decimals: int | None = None
    # The words and colours that replace particular values.
    states: Mapping[int, tuple[Text, Colour]] = field(default_factory=dict)
    # The colour of a stat below its first threshold.
    colour: Colour = "text"
    # The values at which a stat changes its colour, in ascending order.
    thresholds: Sequence[tuple[float, Colour]] = ()
    # Whether a stat shows its legend instead of its value.
    shows_name: bool = False
    # The titles of a table's columns, by label. "Value" is the sample's value.
    columns: Mapping[str, Text] = field(default_factory=dict)
    # The text that is shown if the queries return nothing.
    empty: Text = Text("No data", "无数据")


@dataclass(frozen=True)
class Dashboard:
    name: str
    title: Text
    time_range: str
    # The panels of one row share its width equally.
    rows: Sequence[Sequence[Panel]]
