"""A policy lists the keys that must sign a log checkpoint."""

import re
from dataclasses import dataclass
from hashlib import sha256
from os import PathLike
from pathlib import Path
from typing import Self

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from carbon_registry.proof.certificate import Checkpoint, is_key_name, parse_base64, parse_number
from carbon_registry.proof.errors import InvalidProofError, require
from carbon_registry.proof.text import decode_text

_LOG_KEY, _COSIGNER_KEY = 1, 4
_MAX_POLICY_BYTES = 16 << 10


@dataclass(frozen=True)
class Cosignature:
    """The valid signature of a witness, which is usually a node."""

    witness: str
    signed_at_ms: int


@dataclass(frozen=True)
class _Key:
    name: str
    kind: int
    id: bytes
    public: bytes

    def signed_at(self, checkpoint: Checkpoint) -> int | None:
        """Returns when this key signed, in Unix seconds (0 for a log's key), if it signed."""
        own = (
            it for it in checkpoint.signatures if (it.key_name, it.key_id) == (self.name, self.id)
        )
        found = next(own, None)
        if found is None:
            return None
        seconds, signature, message = 0, found.content, checkpoint.signed_text
        if self.kind == _COSIGNER_KEY:
            seconds, signature = int.from_bytes(signature[:8]), signature[8:]
            message = f"cosignature/v1\ntime {seconds}\n{message}"
        try:
            Ed25519PublicKey.from_public_bytes(self.public).verify(signature, message.encode())
        except InvalidSignature:
            wrong = f"the signature of {self.name} does not match, so the file was altered"
            raise InvalidProofError("bad-signature", wrong) from None
        return seconds


class Policy:
    """The keys that a verifier trusts, and how many of them must sign."""

    def __init__(self, text: str) -> None:
        """Parses a policy's text, or raises `InvalidProofError`."""
        require(len(text.encode()) <= _MAX_POLICY_BYTES, "the policy is larger than 16 KiB")
        self.sha256 = sha256(text.encode()).hexdigest()
        """The hash that `registryctl journal policy hash` prints."""
        self.follows_event = 0
        """Every policy up to this event of the journal is older than this policy."""
        self._logs: list[_Key] = []
        self._witnesses: dict[str, _Key] = {}
        self._groups: dict[str, tuple[int, list[str]]] = {}
        self._quorum = ""
        for number, line in enumerate(re.split(r"\r?\n", text), start=1):
            try:
                self._add_line(line)
            except InvalidProofError as error:
                located = f"line {number} of the policy: {error.detail}"
                raise InvalidProofError("malformed", located) from None
        require(self._logs and self._quorum, "the policy names no log or no quorum")

    @classmethod
    def from_file(cls, path: str | PathLike[str]) -> Self:
        """Reads a policy's file, in any encoding in which Windows may have saved it."""
        return cls(decode_text(Path(path).read_bytes()))

    def check_signatures(self, checkpoint: Checkpoint) -> tuple[Cosignature, ...]:
        """Checks that the log and a quorum of witnesses signed, and returns those witnesses."""
        other_log = f"the certificate belongs to the log {checkpoint.origin!r}"
        require(checkpoint.origin == self._logs[0].name, other_log, "other-log")
        times = [key.signed_at(checkpoint) for key in self._logs]
        require(0 in times, "no log key of this policy signed the certificate", "other-keys")
        cosignatures = tuple(
            Cosignature(name, seconds * 1_000)
            for name, key in self._witnesses.items()
            if (seconds := key.signed_at(checkpoint)) is not None
        )
        satisfied = {cosignature.witness for cosignature in cosignatures}
        shortages = []
        # A group is defined after its members, so one pass decides every group.
        for name, (needed, members) in self._groups.items():
            count = len(satisfied.intersection(members))
            if count >= needed:
                satisfied.add(name)
            else:
                shortages.append(f"{name} has {count} of the {needed} signatures that it needs")
        shortage = shortages[0] if shortages else f"{self._quorum} did not sign"
        require(self._quorum in satisfied, shortage, "too-few")
        return cosignatures

    def _add_line(self, line: str) -> None:
        follows = re.fullmatch(r"# follows-event \s*\+?0*([0-9]{1,20})\s*", line)
        if follows and int(follows[1]) < 2**64:
            self.follows_event = max(self.follows_event, int(follows[1]))
        match re.findall(r"[^ \t]+", line):
            case []:
                pass
            case [first, *_] if first.startswith("#"):
                pass
            case ["log", text, *url] if len(url) <= 1:
                key = self._new_key(text, _LOG_KEY)
                require(all(it.name == key.name for it in self._logs), "it names a second log")
                self._logs.append(key)
            case ["witness", name, text, *url] if len(url) <= 1:
                self._witnesses[self._new_name(name)] = self._new_key(text, _COSIGNER_KEY)
            case ["group", name, threshold, *members]:
                self._add_group(name, threshold, members)
            case ["quorum", name] if not self._quorum:
                require(self._is_defined(name), f"{name} is not defined")
                self._quorum = name
            case _:
                raise InvalidProofError("malformed", "it is not a valid line")

    def _add_group(self, name: str, threshold: str, members: list[str]) -> None:
        named = {"all": len(members), "any": 1}
        needed = named[threshold] if threshold in named else parse_number(threshold)
        require(1 <= needed <= len(members), "the threshold is out of range")
        listed = members + [it for _, others in self._groups.values() for it in others]
        require(len(set(listed)) == len(listed), "a member is listed twice")
        require(all(map(self._is_defined, members)), "a member is not defined")
        self._groups[self._new_name(name)] = needed, members

    def _is_defined(self, name: str) -> bool:
        return name in self._witnesses or name in self._groups

    def _new_name(self, name: str) -> str:
        require(name != "none" and not self._is_defined(name), f"the name {name} is taken")
        return name

    def _new_key(self, text: str, kind: int) -> _Key:
        name, _, rest = text.partition("+")
        stated_id, _, encoded = rest.partition("+")
        # Old policies may contain a key as several padded base64 texts that are joined together.
        typed = b"".join(map(parse_base64, re.split(r"(?<==)(?!=)", encoded)))
        key = _Key(name, kind, sha256(f"{name}\n".encode() + typed).digest()[:4], typed[1:])
        is_valid = is_key_name(name) and len(typed) == 33 and typed[0] == kind
        require(is_valid and key.id.hex() == stated_id, "the key is not valid")
        known = [it.public for it in (*self._logs, *self._witnesses.values())]
        require(key.public not in known, "the key is listed twice")
        return key
