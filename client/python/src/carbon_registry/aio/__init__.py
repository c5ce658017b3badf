"""The client for programs that use asyncio."""

from typing import Self

from carbon_registry.aio.services import Services
from carbon_registry.client import Client
from carbon_registry.transport.asyncio_io import AsyncioIo

__all__ = ["AsyncRegistry"]


class AsyncRegistry(Client, Services):
    """Has the services of `Registry`, with coroutines and asynchronous generators as methods.

    The tasks of one event loop may share a client. Cancelling a task does not cancel its write,
    whose outcome is then unknown.
    """

    _io_type = AsyncioIo

    async def close(self) -> None:
        """Closes the connections. Calls and feeds in other tasks end with an error."""
        await self._session.nodes.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
