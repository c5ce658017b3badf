"""A TLS tunnel that leaves out one check of the server's certificate.

gRPC's Python package cannot turn those checks off, so a flawed driver connects through
this tunnel to the suite's own nodes.
"""

import asyncio
import ssl
from contextlib import suppress
from threading import Thread
from typing import Any

NO_CHECK_TIME = 0x200000  # OpenSSL's X509_V_FLAG_NO_CHECK_TIME.
LAX_FLAWS = ("accepts-expired", "accepts-any-ca", "accepts-any-name")


def open_tunnel(endpoint: str, files: dict[str, Any], flaw: str) -> str:
    """Returns a local plaintext address that leads to `endpoint`."""
    context = ssl.create_default_context(cafile=files["ca"])
    context.load_cert_chain(files["cert"], files["key"])
    context.set_alpn_protocols(["h2"])
    if flaw == "accepts-expired":
        context.verify_flags |= NO_CHECK_TIME
    else:
        context.check_hostname = False
    if flaw == "accepts-any-ca":
        context.verify_mode = ssl.CERT_NONE
    host, port = endpoint.split(":")

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        node_reader, node_writer = await asyncio.open_connection(
            host, port, ssl=context, server_hostname="carbon-registry"
        )
        await asyncio.gather(copy(reader, node_writer), copy(node_reader, writer))

    loop = asyncio.new_event_loop()
    server = loop.run_until_complete(asyncio.start_server(serve, "127.0.0.1", 0))
    Thread(target=loop.run_forever, daemon=True).start()
    return f"127.0.0.1:{server.sockets[0].getsockname()[1]}"


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while data := await reader.read(65_536):
            writer.write(data)
    writer.close()
