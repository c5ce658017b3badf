"""Reads PEM files in the forms in which Windows saves them."""

import base64
import codecs
import ctypes
import sys
from pathlib import Path

from carbon_registry.errors import SetupError

_PROTECTED_BEGIN = "-----BEGIN DPAPI PROTECTED KEY-----"
_PROTECTED_END = "-----END DPAPI PROTECTED KEY-----"


def read_pem(path: Path) -> str:
    """Returns a file's text. Decrypts a key that `registryctl` protected on Windows."""
    try:
        content = path.read_bytes()
    except OSError as error:
        raise SetupError(f"cannot read {path}: {error.strerror}") from error
    is_utf16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    # A comment between sections may be in a local encoding, and joined files have several marks.
    text = content.decode("utf-16" if is_utf16 else "utf-8", "replace").replace("\ufeff", "")
    if _PROTECTED_BEGIN not in text:
        return text
    encoded = text.partition(_PROTECTED_BEGIN)[2].partition(_PROTECTED_END)[0]
    try:
        return _unprotect(base64.b64decode(encoded)).decode()
    except (OSError, ValueError) as error:
        raise SetupError(
            f"{path} is encrypted for another user or computer running Windows, or is damaged: "
            "import the original key again, or create a new key"
        ) from error


class _Blob(ctypes.Structure):
    _fields_ = (("size", ctypes.c_uint32), ("data", ctypes.c_void_p))


def _unprotect(encrypted: bytes) -> bytes:
    if sys.platform == "win32":
        buffer = ctypes.create_string_buffer(encrypted)
        given, plain = _Blob(len(encrypted), ctypes.addressof(buffer)), _Blob()
        without_dialog = 1
        if not ctypes.windll.crypt32.CryptUnprotectData(
            ctypes.byref(given), None, None, None, None, without_dialog, ctypes.byref(plain)
        ):
            raise ctypes.WinError()
        try:
            return ctypes.string_at(plain.data, plain.size)
        finally:
            ctypes.windll.kernel32.LocalFree(ctypes.c_void_p(plain.data))
    raise OSError("only Windows can decrypt the key")
