"""Recovers a proof certificate's text from a file that was mailed or saved again.

Being lenient is safe, because the signatures are verified afterwards.
"""

import codecs
import json
import re
from dataclasses import dataclass

from carbon_registry.proof.errors import require

# Unicode's property White_Space. Python's own definition also includes four control characters.
WHITE_SPACE = (
    "\t\n\v\f\r \x85\xa0\u1680\u2028\u2029\u202f\u205f\u3000"
    "\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a"
)
SIGNATURE_PREFIX = "\u2014 "
# An encoding or a keyboard may have altered the dash that begins a signature.
_ALTERED_PREFIX = re.compile(f"^[\u2014\u2013\u2015\uff0d?\ufffd-]* [{WHITE_SPACE}]*")
_BASE64 = re.compile(r"[A-Za-z0-9+/=]+")


def decode_text(content: bytes) -> str:
    """Decodes the encoding that a byte order mark names, or else UTF-8 or GB18030."""
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        text = content.decode("utf-16", "replace")
    elif content.startswith(codecs.BOM_UTF8):
        text = content.decode("utf-8-sig", "replace")
    else:
        try:
            text = content.decode()
        except UnicodeDecodeError:
            text = content.decode("gb18030", "replace")
    return text.replace("\xa0", " ")


def is_signed_by_nodes(content: bytes) -> bool:
    """Whether a file claims to be a document that nodes signed with their TLS keys."""
    if b"-----BEGIN COMPLIANCE DOCUMENT-----" in content:
        return True
    try:
        report = json.loads(content)
    except (ValueError, RecursionError):
        return False
    keys = set(report) if isinstance(report, dict) else set()
    return bool(keys & {"secret", "signature"}) or {"lost_city", "signed"} <= keys


@dataclass
class _Line:
    number: int
    parts: list[str]
    word_count: int

    def joint(self, following: str) -> str | None:
        """Returns the text that joins wrapped base64 to this line, if the line is incomplete."""
        is_signature = self.parts[0].startswith(SIGNATURE_PREFIX)
        if self.parts == ["extra"] or (is_signature and self.word_count == 2):
            return " "
        if self.word_count == 2 and self.parts[0].partition(" ")[0] == "extra":
            return ""
        is_open = not self.parts[-1].endswith("=") or following == "="
        return "" if is_signature and self.word_count == 3 and is_open else None


def _unwrap(text: str) -> list[_Line]:
    """Returns the non-empty lines without an email's quotation marks, and rejoins wrapped lines."""
    lines: list[_Line] = []
    for number, quoted in enumerate(re.split(r"\r\n|\r|\n", text), start=1):
        line = quoted.lstrip(">" + WHITE_SPACE).rstrip(WHITE_SPACE)
        joint = lines[-1].joint(line) if lines and _BASE64.fullmatch(line) else None
        if joint is not None:
            lines[-1].parts.append(joint + line)
            lines[-1].word_count += len(joint)
        elif line:
            line = _ALTERED_PREFIX.sub(SIGNATURE_PREFIX, line)
            lines.append(_Line(number, [line], line.count(" ") + 1))
    return lines


def canonical_text(text: str) -> str:
    """Returns the certificate as it was issued. Refuses other text, because nobody signed it."""
    lines = _unwrap(text)
    texts = ["".join(line.parts) for line in lines]
    starts = [line.startswith("c2sp.org/tlog-proof@") for line in texts]
    require(any(starts), "the file is not a proof certificate")
    require(starts[0], f"line {lines[0].number} is not part of the certificate", "unsigned-text")
    is_signature = [line.startswith(SIGNATURE_PREFIX) for line in texts]
    require(any(is_signature) and not any(is_signature[:3]), "the certificate is incomplete")
    first = is_signature.index(True)
    for line, is_signed in zip(lines[first:], is_signature[first:], strict=True):
        require(is_signed, f"line {line.number} is not part of the certificate", "unsigned-text")
    sections = texts[: first - 3], texts[first - 3 : first], texts[first:]
    return "\n\n".join(map("\n".join, sections)) + "\n"
