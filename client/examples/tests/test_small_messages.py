"""Plain gRPC clients keep their connection while a node does not read their small requests.

Each client has a small window and reads no response until it has sent every request.
The unread responses pause the node's handler, as a rate limit does.
"""

import os
from collections.abc import Iterator
from pathlib import Path
from threading import Event

import grpc
import pytest
from carbon_registry.v1.pledge_pb2 import VerifyPledgeRequest, VerifyPledgesReply
from suite.cluster import Cluster
from trading import EXAMPLES, example, run

REQUESTS = 5_000
TLS_FILES = ("client-ca.pem", "users/bank-102.key", "users/bank-102.pem")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    programs = Path(os.environ["REGISTRY_PROGRAMS"])
    with Cluster(programs, tmp_path_factory.mktemp("small"), {11: "sh-1"}) as cluster:
        cluster.bootstrap()
        yield cluster


def test_python_gets_every_response(cluster: Cluster) -> None:
    ca, key, certificate = ((cluster.pki / name).read_bytes() for name in TLS_FILES)
    credentials = grpc.ssl_channel_credentials(ca, key, certificate)
    options = [
        ("grpc.ssl_target_name_override", "carbon-registry"),
        ("grpc.http2.bdp_probe", 0),
        ("grpc.http2.lookahead_bytes", 1024),
    ]
    pledges, sent = list(range(1, REQUESTS + 1)), Event()

    def requests() -> Iterator[VerifyPledgeRequest]:
        yield from (VerifyPledgeRequest(pledge_id=pledge) for pledge in pledges)
        sent.set()

    with grpc.secure_channel(cluster.addresses[0], credentials, options) as channel:
        responses = channel.stream_stream(
            "/registry.v1.PledgeService/VerifyPledges",
            VerifyPledgeRequest.SerializeToString,
            VerifyPledgesReply.FromString,
        )(requests(), timeout=120)
        sent.wait(15)
        assert [response.pledge_id for response in responses] == pledges


def test_java_gets_every_response(cluster: Cluster) -> None:
    classes = os.environ["CLASSPATH"].split(os.pathsep)[-1]
    source = EXAMPLES.parent / "java/src/test/SmallMessages.java"
    # The classes of gRPC name annotations that are not on the class path.
    run(
        "javac",
        "-Xlint:all,-path,-classfile",
        "-Werror",
        "-proc:none",
        "-d",
        classes,
        source,
    )
    files = (cluster.pki / name for name in TLS_FILES)
    output = run(
        *example("java", "small_messages", cluster.addresses[0], *files, REQUESTS)
    )
    assert int(output) == REQUESTS
