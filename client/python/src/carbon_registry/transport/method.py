"""Describes a gRPC call, and builds its request."""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto
from inspect import isawaitable
from typing import Any, Generic, TypeVar

from google.protobuf.message import Message

from carbon_registry.amounts import format_yuan

Reply = TypeVar("Reply", bound=Message)
Request = TypeVar("Request", bound=Message)


class Kind(Enum):
    """Decides which node gets a call, and whether the call may be repeated."""

    READ = auto()
    LEADER_READ = auto()
    WRITE = auto()
    """A call whose request id makes it idempotent."""
    IDEMPOTENT = auto()
    """A call with an effect that is safe to repeat without a request id."""
    ONCE = auto()
    """A call that must not be repeated after it may have taken effect."""

    @property
    def has_effect(self) -> bool:
        return self not in (Kind.READ, Kind.LEADER_READ)


@dataclass(frozen=True)
class Method(Generic[Reply]):
    """A call of `registry.v1`. Requests are encoded once, so every attempt sends the same bytes."""

    service: str
    name: str
    kind: Kind
    reply_type: type[Reply]
    natural_key: str | None = None
    """The field with which a write cannot book twice, or "" if it never can book twice."""

    @property
    def path(self) -> str:
        return f"/registry.v1.{self.service}/{self.name}"


def encode(message: Message) -> bytes:
    return message.SerializeToString(deterministic=True)


def build_request(request_type: type[Request], fields: Mapping[str, Any]) -> Request:
    """Builds a request from a method's arguments, and converts its amounts to text."""
    request = request_type()
    for name, value in fields.items():
        if value is None:
            continue
        # Each field is set separately, because protobuf's errors do not name the field.
        try:
            request.MergeFrom(request_type(**{name: _field_value(request, name, value)}))
        except (TypeError, ValueError) as error:
            kind = TypeError if isinstance(error, TypeError) else ValueError
            raise kind(f"{name}: {error}") from None
    return request


def _field_value(request: Message, name: str, value: Any) -> Any:
    if isawaitable(value):
        raise TypeError("await this value before you pass it")
    if not name.endswith("_yuan") or isinstance(value, Message):
        return value
    is_repeated = request.DESCRIPTOR.fields_by_name[name].is_repeated
    return list(map(format_yuan, value)) if is_repeated else format_yuan(value)
