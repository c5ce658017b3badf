"""Parses proof certificates and log checkpoints, and checks inclusion proofs."""

import base64
import re
from dataclasses import dataclass
from hashlib import sha256
from typing import Self

from carbon_registry.proof.errors import InvalidProofError, require
from carbon_registry.proof.text import SIGNATURE_PREFIX, WHITE_SPACE

_CONTROL = "\x00-\x1f\x7f-\x9f"
_MAX_SIGNATURES = 100


def parse_base64(text: str) -> bytes:
    """Decodes canonical base64 only, so that a value has one spelling."""
    try:
        content = base64.b64decode(text, validate=True)
    except ValueError:
        content = b""
    require(base64.b64encode(content).decode() == text, "a value is not valid base64")
    return content


def parse_number(text: str) -> int:
    is_valid = re.fullmatch(r"0|[1-9][0-9]{0,19}", text) and int(text) < 2**64
    require(is_valid, f"{text[:30]!r} is not a valid number")
    return int(text)


def is_key_name(name: str) -> bool:
    return bool(re.fullmatch(f"[^{WHITE_SPACE}{_CONTROL}+]+", name))


def _parse_hash(text: str) -> bytes:
    digest = parse_base64(text)
    require(len(digest) == 32, "a hash does not have 32 bytes")
    return digest


@dataclass(frozen=True)
class Signature:
    key_name: str
    key_id: bytes
    content: bytes

    @classmethod
    def parse(cls, line: str) -> Self:
        name, _, encoded = line.removeprefix(SIGNATURE_PREFIX).partition(" ")
        content = parse_base64(encoded)
        is_valid = line.startswith(SIGNATURE_PREFIX) and is_key_name(name) and len(content) > 4
        require(is_valid, "a signature's line is not valid")
        return cls(name, content[:4], content[4:])


@dataclass(frozen=True)
class Checkpoint:
    """The signed size and root of the journal's Merkle tree."""

    signed_text: str
    origin: str
    size: int
    root: bytes
    signatures: tuple[Signature, ...]

    @classmethod
    def parse(cls, note: str) -> Self:
        body, _, signed_by = note.partition("\n\n")
        lines, signatures = body.split("\n"), signed_by.split("\n")
        is_complete = len(lines) == 3 and signatures.pop() == "" and signatures
        require(is_complete, "the log checkpoint is incomplete")
        require(re.fullmatch(f"[^{_CONTROL}]+", lines[0]), "the log's name is not valid")
        require(len(signatures) <= _MAX_SIGNATURES, "the log checkpoint has too many signatures")
        size, root = parse_number(lines[1]), _parse_hash(lines[2])
        return cls(body + "\n", lines[0], size, root, tuple(map(Signature.parse, signatures)))

    @classmethod
    def matches(cls, text: str) -> bool:
        try:
            cls.parse(text)
        except InvalidProofError:
            return False
        return True


@dataclass(frozen=True)
class Certificate:
    """An event with its inclusion proof and a log checkpoint."""

    event: bytes
    index: int
    path: tuple[bytes, ...]
    checkpoint: Checkpoint

    @classmethod
    def parse(cls, text: str) -> Self:
        head, _, note = text.partition("\n\n")
        found = re.fullmatch(r"c2sp\.org/tlog-proof@v1\nextra (.*)\nindex (.*)((?:\n.*)*)", head)
        if found is None:
            raise InvalidProofError("malformed", "the certificate's first lines are not valid")
        path = tuple(map(_parse_hash, found[3].split("\n")[1:]))
        return cls(parse_base64(found[1]), parse_number(found[2]), path, Checkpoint.parse(note))

    def check_inclusion(self) -> None:
        """Checks that the event is a leaf of the checkpoint's tree, as RFC 6962 defines it."""
        failure = "the event is not in the signed log, so the certificate was altered"
        index, size, is_left_child = self.index, self.checkpoint.size, []
        require(index < size, failure, "not-in-tree")
        while size > 1:
            left_size = 1 << (size - 1).bit_length() - 1
            is_left_child.append(index < left_size)
            size = left_size if index < left_size else size - left_size
            index %= left_size
        require(len(self.path) == len(is_left_child), failure, "not-in-tree")
        node = sha256(b"\0" + self.event).digest()
        for sibling, is_left in zip(self.path, reversed(is_left_child), strict=True):
            node = sha256(b"\1" + (node + sibling if is_left else sibling + node)).digest()
        require(node == self.checkpoint.root, failure, "not-in-tree")
