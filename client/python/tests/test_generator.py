"""A call that is added to the protos gets a method with the right retry rule."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from mocks import BROKEN, Nodes

import carbon_registry
from carbon_registry.v1.query_pb2 import GetPeriodStatementRequest as HasCursor

PYTHON = Path(__file__).parents[1]
NEW_SERVICE = """
syntax = "proto3";
package registry.v1;
service LaterService {
  rpc WatchLater(LaterPosition) returns (stream LaterPosition);
  rpc PayLater(LaterPayment) returns (LaterPosition);
}
message LaterPosition { string cursor = 6; }
message LaterPayment {
  string request_id = 1;
  repeated string parts_yuan = 2;
  map<string, int64> in = 3;
}
"""
PROGRAM = """
import sys
from decimal import Decimal
from carbon_registry import Identity, Registry
with Registry(sys.argv[1], Identity.from_pki(sys.argv[2], "bank-102")) as registry:
    try:
        registry.later.pay_later()
    except ValueError as error:
        print("request_id" in str(error))
    reply = registry.later.pay_later(request_id="p", parts_yuan=[Decimal("1.5")], in_={"a": 1})
    print(reply.cursor)
    feed = registry.later.watch_later()
    print(next(feed).cursor, next(feed).cursor)
"""


def test_a_new_service_retries_its_writes_and_resumes_its_feeds(
    nodes: Nodes, tmp_path: Path
) -> None:
    protos, package = tmp_path / "proto", tmp_path / "carbon_registry"
    shutil.copytree(PYTHON.parents[1] / "proto", protos)
    (protos / "registry" / "v1" / "later.proto").write_text(NEW_SERVICE)
    installed = Path(carbon_registry.__file__).parent
    shutil.copytree(installed, package, ignore=shutil.ignore_patterns("v1"))
    subprocess.run([sys.executable, PYTHON / "generate.py", protos, package], check=True)

    nodes.authority.identity("bank-102")
    first, second, third = (HasCursor(cursor=cursor) for cursor in "cba")
    node = nodes.start(BROKEN, first, [second, BROKEN], third)
    command = [sys.executable, "-c", PROGRAM, node.address, str(tmp_path)]
    assert subprocess.check_output(command, cwd=tmp_path, text=True) == "True\nc\nb a\n"
    payment, retry, _, resumed = (call.request for call in node.calls)
    assert payment == retry and b"1.50" in payment
    assert HasCursor.FromString(resumed) == second


@pytest.mark.parametrize("line", ["CashService/ListBanks", "CashService/Deposit bank_reference=4"])
def test_a_wrong_line_in_the_table_of_natural_keys_stops_the_build(
    tmp_path: Path, line: str
) -> None:
    shutil.copytree(PYTHON.parents[1] / "proto" / "registry", tmp_path / "registry")
    (tmp_path / "natural-keys.txt").write_text(line)
    command = [sys.executable, str(PYTHON / "generate.py"), str(tmp_path), str(tmp_path)]
    built = subprocess.run(command, capture_output=True, text=True, check=False)
    assert built.returncode == 1 and line in built.stderr
