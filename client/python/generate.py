"""Generates the wheel's messages and typed service classes from the .proto files.

    python generate.py PROTO_FOLDER PACKAGE_FOLDER

The shape of a call decides how it is retried, so a new call needs no change here. A call of an
unknown shape is never repeated after it may have taken effect. A write needs the caller's request
id unless it is listed in natural-keys.txt.
"""

import keyword
import re
import subprocess
import sys
import textwrap
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    FileDescriptorSet,
    MethodDescriptorProto,
    ServiceDescriptorProto,
)
from google.protobuf.descriptor_pb2 import FieldDescriptorProto as Field

READ_VERBS = ("Get", "List", "Find", "Verify")
LEADER_READS = {"GetProof", "GetCheckpoint"}
# The base classes in streams.py and aio/streams.py implement these calls.
HAND_WRITTEN = {"SubmitTrades", "SubmitSignedTrades", "DeliverDay", "GetPaymentInstructions"}
BASE_CLASSES = {"SettlementService": "SettlementStreams", "CashService": "CashStreams"}
# The annotation and default value of each scalar type that is not an integer.
SCALARS = {
    Field.TYPE_STRING: ("str", '""'),
    Field.TYPE_BYTES: ("bytes", 'b""'),
    Field.TYPE_BOOL: ("bool", "False"),
    Field.TYPE_DOUBLE: ("float", "0.0"),
    Field.TYPE_FLOAT: ("float", "0.0"),
}

HEADER = '''"""One class per gRPC service. Generated from the .proto files: do not edit."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Generator, Iterable, Iterator, Mapping

from carbon_registry.amounts import Amount
from carbon_registry.errors import RejectedError
from {package}.streams import CashStreams, SettlementStreams
from carbon_registry.transport import feeds, paging, pipeline, unary
from carbon_registry.transport.blocking_io import iterate, run
from carbon_registry.transport.method import Kind, Method, build_request
from carbon_registry.transport.session import Service
'''


@dataclass(frozen=True)
class Style:
    """The templates in which the blocking methods and the asyncio methods differ."""

    package: str
    call_keyword: str
    call: str
    stream: str
    stream_type: str
    pages_type: str


BLOCKING = Style(
    package="carbon_registry",
    call_keyword="def",
    call="run({})",
    stream="iterate({})",
    stream_type="Generator[{}, None, None]",
    pages_type="Iterator[{}]",
)
ASYNCIO = Style(
    package="carbon_registry.aio",
    call_keyword="async def",
    call="await {}",
    stream="{}",
    stream_type="AsyncGenerator[{}, None]",
    pages_type="AsyncGenerator[{}, None]",
)


def snake_case(name: str) -> str:
    return re.sub(r"(?<!^)(?=[A-Z])", "_", name).lower()


def parameter_name(field: Field) -> str:
    return field.name + "_" * (keyword.iskeyword(field.name) or field.name == "self")


def docstring(paragraphs: list[str], indent: str) -> str:
    text = "\n\n".join(filter(None, paragraphs)).replace("\\", "\\\\").replace('"', '\\"')
    return textwrap.indent(f'"""{text}\n"""\n', indent)


class Protos:
    """The compiled .proto files, indexed by the full names of their definitions."""

    def __init__(self, files: FileDescriptorSet) -> None:
        self.modules: list[str] = []
        self.services: list[ServiceDescriptorProto] = []
        self.messages: dict[str, DescriptorProto] = {}
        self.python_names: dict[str, str] = {}
        self.comments: dict[str, str] = {}
        self.natural_keys: dict[str, str] = {}
        for file in files.file:
            module = f"{Path(file.name).stem}_pb2"
            self.modules.append(module)
            self.services += file.service
            comments = {
                tuple(at.path): textwrap.dedent(at.leading_comments + at.trailing_comments).strip()
                for at in file.source_code_info.location
            }
            for enum in file.enum_type:
                self.python_names[f".registry.v1.{enum.name}"] = f"{module}.{enum.name}"
            # A comment's path consists of field numbers and indexes in descriptor.proto.
            for index, message in enumerate(file.message_type):
                self._add_message(".registry.v1", module, message)
                for at, field in enumerate(message.field):
                    self.comments[f"{message.name}.{field.name}"] = comments[4, index, 2, at]
            for index, service in enumerate(file.service):
                self.comments[service.name] = comments[6, index]
                for at, method in enumerate(service.method):
                    self.comments[f"{service.name}.{method.name}"] = comments[6, index, 2, at]

    def _add_message(self, scope: str, python_scope: str, message: DescriptorProto) -> None:
        name, python_name = f"{scope}.{message.name}", f"{python_scope}.{message.name}"
        self.messages[name], self.python_names[name] = message, python_name
        for enum in message.enum_type:
            self.python_names[f"{name}.{enum.name}"] = f"{python_name}.{enum.name}"
        for nested in message.nested_type:
            self._add_message(name, python_name, nested)

    def read_natural_keys(self, table: Path) -> None:
        """Reads the writes that need no request id, and checks the table against the protos."""
        fields = {
            f"{service.name}/{method.name}": {
                f"{field.name}={field.number}"
                for field in self.messages[method.input_type].field
                if field.type == Field.TYPE_STRING
            }
            for service in self.services
            for method in service.method
        }
        for line in table.read_text("utf-8").splitlines():
            if line and not line.startswith("#"):
                call, *condition = line.split(" ", 1)
                if not {"request_id=1", *condition} <= fields.get(call, set()):
                    sys.exit(f"{table}: the protos have no such write or text field: {line}")
                self.natural_keys[call] = "".join(condition).partition("=")[0]

    def parameter(self, field: Field) -> str:
        """Returns the declaration of the keyword parameter for a request's field."""
        annotation, default = self._element_type(field)
        entry = self.messages.get(field.type_name)
        if entry is not None and entry.options.map_entry:
            key, value = (self._element_type(part)[0] for part in entry.field)
            annotation, default = f"Mapping[{key}, {value}]", "None"
        elif field.label == Field.LABEL_REPEATED:
            annotation, default = f"Iterable[{annotation}]", "()"
        elif field.HasField("oneof_index"):
            default = "None"
        return f"{parameter_name(field)}: {annotation}{' | None' * (default == 'None')} = {default}"

    def _element_type(self, field: Field) -> tuple[str, str]:
        if field.type_name:
            return self.python_names[field.type_name], "None"
        if field.type == Field.TYPE_STRING and field.name.endswith("_yuan"):
            return "Amount", "None"
        return SCALARS.get(field.type, ("int", "0"))


class Call:
    """Writes the Python methods of one gRPC call."""

    def __init__(
        self, protos: Protos, style: Style, service: str, method: MethodDescriptorProto
    ) -> None:
        self.protos, self.style, self.service, self.method = protos, style, service, method
        self.request = protos.messages[method.input_type]
        self.request_type = protos.python_names[method.input_type]
        self.reply_type = protos.python_names[method.output_type]
        self.request_fields = {field.name for field in self.request.field}
        self.reply_fields = {it.name: it for it in protos.messages[method.output_type].field}

    def kind(self) -> str:
        if "request_id" in self.request_fields:
            return "WRITE"
        if self.method.name in LEADER_READS:
            return "LEADER_READ"
        reads = self.method.name.startswith((*READ_VERBS, "Watch"))
        return "READ" if reads or "consistency" in self.request_fields else "ONCE"

    def cursors(self, reply_prefix: str, request_prefix: str) -> list[str]:
        """Returns the names, without prefix, of the reply's fields that a request takes back."""
        names = [it[len(reply_prefix) :] for it in self.reply_fields if it.startswith(reply_prefix)]
        return [name for name in names if request_prefix + name in self.request_fields]

    def methods(self) -> list[str]:
        name, reply = snake_case(self.method.name), self.reply_type
        generator = self.style.stream_type.format(reply)
        if self.method.client_streaming:
            return [self._pipelined(name)]
        if self.method.server_streaming:
            positions = [
                (f"after_{it}", f"through_{it}") for it in self.cursors("through_", "after_")
            ] + [("cursor", "cursor")] * ("cursor" in self.cursors("", ""))
            if self.method.name.startswith("Watch") and len(positions) == 1:
                return [self._method(name, generator, "feeds.watch", *map(repr, positions[0]))]
            return [self._method(name, generator, "feeds.read_once")]
        methods = [self._method(name, reply, "unary.call")]
        if self.kind() == "READ" and (cursors := self.cursors("next_", "")):
            pages = self.style.pages_type.format(reply)
            methods.append(self._method(f"{name}_pages", pages, "paging.pages", repr(cursors)))
        return methods

    def _descriptor(self) -> str:
        natural_key = self.protos.natural_keys.get(f"{self.service}/{self.method.name}")
        return (
            f'Method("{self.service}", "{self.method.name}", Kind.{self.kind()}, '
            f"{self.reply_type}, {natural_key!r})"
        )

    def _comment(self) -> str:
        return self.protos.comments[f"{self.service}.{self.method.name}"] or (
            f"Calls {self.method.name}."
        )

    def _method(self, name: str, returns: str, function: str, *arguments: str) -> str:
        fields = self.request.field
        parameters = ["self", *["*"] * bool(fields), *map(self.protos.parameter, fields)]
        notes = [
            f"{parameter_name(field)}: {' '.join(note.split())}"
            for field in fields
            if (note := self.protos.comments.get(f"{self.request.name}.{field.name}"))
        ]
        paged = "Yields every page." * (function == "paging.pages")
        values = ", ".join(f'"{field.name}": {parameter_name(field)}' for field in fields)
        request = f"build_request({self.request_type}, {{{values}}})"
        passed = ["self._session", self._descriptor(), request, *arguments]
        is_call = function == "unary.call"
        wrapper = self.style.call if is_call else self.style.stream
        lines = "".join(f"            {argument},\n" for argument in passed)
        return (
            f"    {self.style.call_keyword if is_call else 'def'} {name}(\n"
            + "".join(f"        {parameter},\n" for parameter in parameters)
            + f"    ) -> {returns}:\n"
            + docstring([self._comment(), paged, "\n".join(notes)], " " * 8)
            + "        return "
            + wrapper.format(f"{function}(\n{lines}        )")
            + "\n"
        )

    def _pipelined(self, name: str) -> str:
        outcomes = [it for it in self.reply_fields.values() if it.HasField("oneof_index")]
        if len(outcomes) != 2 or outcomes[1].name != "refused" or self.kind() == "ONCE":
            sys.exit(
                f"{self.service}.{self.method.name} streams its requests in an unknown way: "
                "implement it in streams.py, and add it to HAND_WRITTEN in generate.py"
            )
        result = self.protos.python_names[outcomes[0].type_name]
        usage = "Yields one result per request, in order. Nothing is sent before you iterate."
        body = (
            f"pipeline.run(\n            self._session, {self._descriptor()},\n"
            f"            {self.request_type}, requests,\n"
            f"            lambda reply: reply.{outcomes[0].name},\n        )"
        )
        return (
            f"    def {name}(\n        self, requests: Iterable[{self.request_type}]\n"
            f"    ) -> {self.style.stream_type.format(f'{result} | RejectedError')}:\n"
            + docstring([self._comment(), usage], " " * 8)
            + f"        return {self.style.stream.format(body)}\n"
        )


def services_module(protos: Protos, style: Style) -> str:
    imports = "".join(f"from carbon_registry.v1 import {it}\n" for it in protos.modules)
    parts = [HEADER.format(package=style.package) + imports]
    properties = []
    for service in protos.services:
        name = service.name
        comment = [protos.comments[name] or f"The calls of {name}."]
        parts.append(f"\nclass {name}({BASE_CLASSES.get(name, 'Service')}):")
        parts.append(docstring(comment, " " * 4))
        for method in service.method:
            if method.name not in HAND_WRITTEN:
                parts += Call(protos, style, name, method).methods()
        properties.append(
            f"    @property\n    def {snake_case(name.removesuffix('Service'))}(self) -> {name}:\n"
            f"        return {name}(self._session)\n"
        )
    parts += ['\nclass Services(Service):\n    """Every service, as a property."""\n', *properties]
    return "\n".join(parts)


def main(proto_folder: Path, package: Path) -> None:
    sources = sorted(map(str, (proto_folder / "registry" / "v1").glob("*.proto")))
    with TemporaryDirectory() as work:
        descriptors = Path(work, "descriptors")
        protoc = [sys.executable, "-m", "grpc_tools.protoc", f"-I{proto_folder}"]
        outputs = [f"--python_out={work}", f"--pyi_out={work}", f"-o{descriptors}"]
        subprocess.run([*protoc, *outputs, "--include_source_info", *sources], check=True)
        protos = Protos(FileDescriptorSet.FromString(descriptors.read_bytes()))
        protos.read_natural_keys(proto_folder / "natural-keys.txt")
        (package / "v1").mkdir()
        for module in Path(work, "registry", "v1").iterdir():
            # The messages move into the package, because `registry` is too common a name to
            # install. Their names on the wire stay the same.
            text = re.sub(
                r"(?m)(^from |^_builder\.BuildTopDescriptorsAndMessages\(DESCRIPTOR, ')registry\.",
                r"\1carbon_registry.",
                module.read_text("utf-8"),
            )
            (package / "v1" / module.name).write_text(text, "utf-8")
    (package / "v1" / "__init__.py").write_text('"""The messages of registry.v1."""\n')
    (package / "services.py").write_text(services_module(protos, BLOCKING), "utf-8")
    (package / "aio" / "services.py").write_text(services_module(protos, ASYNCIO), "utf-8")


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
