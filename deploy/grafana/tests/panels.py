"""Runs the queries of the shipped JSON files, with the substitutions that Grafana makes."""

import json
import math
import re
import time
from collections.abc import Iterator
from pathlib import Path

from servers import JOB, Json, NotYet, Prometheus

FILES = sorted((Path(__file__).resolve().parent.parent / "dashboards").glob("*/*.json"))
BOARDS: dict[str, Json] = {
    f"{path.parent.name}/{path.stem}": json.loads(path.read_text(encoding="utf-8"))
    for path in FILES
}
VARIABLES = {"$job": JOB, "$__rate_interval": "10s"}

# The labels of a series, and its latest value.
Sample = tuple[dict[str, str], float]


def every_panel() -> Iterator[tuple[str, Json]]:
    for name, board in BOARDS.items():
        for panel in board["panels"]:
            yield name, panel


def run_query(prometheus: Prometheus, target: Json) -> list[Sample]:
    """Returns the series that have a finite value, because Grafana draws no other series."""
    query = target["expr"]
    for name, value in VARIABLES.items():
        query = query.replace(name, value)
    assert "$" not in query, f"the query has an unknown variable: {query}"
    if target["instant"]:
        found = prometheus.get("query", {"query": query})["result"]
    else:
        period = {"start": prometheus.started_at, "end": time.time(), "step": 1}
        found = prometheus.get("query_range", {"query": query, **period})["result"]
    samples = []
    for series in found:
        values = [float(value) for _, value in series.get("values") or [series["value"]]]
        finite = [value for value in values if math.isfinite(value)]
        if finite:
            samples.append((series["metric"], finite[-1]))
    return samples


def variable_values(prometheus: Prometheus, variable: Json) -> list[str]:
    call = re.fullmatch(r"label_values\((\w+), (\w+)\)", variable["query"])
    assert call, f"the test cannot run the variable's query: {variable['query']}"
    values: list[str] = prometheus.get(f"label/{call[2]}/values", {"match[]": call[1]})
    return values


def require_data(prometheus: Prometheus, board: str, panel: Json) -> None:
    """Requires data from every query, with the labels that the legend and the columns name."""
    place = f"{board}, panel {panel['title']!r}"
    for target in panel["targets"]:
        samples = run_query(prometheus, target)
        if not samples:
            raise NotYet(f"{place} has no data: {target['expr']}")
        labels = set(re.findall(r"\{\{(\w+)\}\}", target["legendFormat"]))
        for step in panel.get("transformations", []):
            labels |= set(step["options"]["renameByName"]) - {"Value"}
            assert set(samples[0][0]) <= labels, f"{place} has a column without a title: {samples}"
        names = [tuple(series.get(label) for label in sorted(labels)) for series, _ in samples]
        assert not any(None in name for name in names), f"{place} lacks a label: {samples}"
        assert len(set(names)) == len(names), f"{place} has series with the same name: {samples}"


def shown(prometheus: Prometheus, board: str, title: str, label: str = "") -> dict[str, Json]:
    """Returns the values of an English panel by `label`, with words in place of mapped values."""
    (panel,) = (panel for panel in BOARDS[f"en/{board}"]["panels"] if panel["title"] == title)
    fields = panel["fieldConfig"]
    mappings = list(fields["defaults"].get("mappings", []))
    for override in fields["overrides"]:
        for setting in override["properties"]:
            mappings += setting["value"] if setting["id"] == "mappings" else []
    words = {
        float(value): result["text"]
        for mapping in mappings
        if mapping["type"] == "value"
        for value, result in mapping["options"].items()
    }
    samples = run_query(prometheus, panel["targets"][0])
    return {series.get(label, ""): words.get(value, value) for series, value in samples}
