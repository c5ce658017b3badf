"""Gives `AsyncRegistry` the interface of `Registry`, so that both clients pass the same tests."""

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Iterator
from functools import cache
from inspect import isawaitable
from threading import Thread
from typing import Any, cast

from carbon_registry import Registry
from carbon_registry.aio import AsyncRegistry
from carbon_registry.transport.session import Service


def connect_with_asyncio(*arguments: Any, **options: Any) -> Registry:
    return cast(Registry, _Blocking(AsyncRegistry(*arguments, **options)))


@cache
def _loop() -> asyncio.AbstractEventLoop:
    loop = asyncio.new_event_loop()
    Thread(target=loop.run_forever, daemon=True).start()
    return loop


def _wait(pending: Awaitable[Any]) -> Any:
    async def result() -> Any:
        return await pending

    return asyncio.run_coroutine_threadsafe(result(), _loop()).result()


def _iterate(source: AsyncGenerator[Any, None]) -> Iterator[Any]:
    try:
        while (item := _wait(anext(source, None))) is not None:
            yield item
    finally:
        _wait(source.aclose())


def _adapt(value: Any) -> Any:
    if isinstance(value, Service):
        return _Blocking(value)
    if isinstance(value, AsyncGenerator):
        return _iterate(value)
    if callable(value):
        return lambda *arguments, **options: _adapt(value(*arguments, **options))
    return _wait(value) if isawaitable(value) else value


class _Blocking:
    def __init__(self, service: Service) -> None:
        self._service = service

    def __getattr__(self, name: str) -> Any:
        return _adapt(getattr(self._service, name))
