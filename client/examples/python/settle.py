"""Settles a day: python settle.py NODES PKI DATE TRADES

TRADES is a CSV file with the English columns of `registryctl day run`. If the program is
stopped, start it again with the same arguments. No trade is settled twice.
"""

import sys
from pathlib import Path

from carbon_registry import settle_day
from carbon_registry.v1.settlement_pb2 import DayState
from cluster import Cluster
from day import read

nodes, pki, date, trades = sys.argv[1:]
with Cluster(nodes.split(","), Path(pki), "exchange-sh") as exchange:
    day = settle_day(exchange, date, read(Path(trades)))
state = DayState.Name(day.state).removeprefix("DAY_STATE_")
print(f"{date} is {state}: {day.delivered_count} delivered, {day.held_count} held")
