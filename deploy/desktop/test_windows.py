"""Tests the zip archive's registryctl.exe under wine."""

import json
import shutil
import subprocess
import unittest
from pathlib import Path

import client
from harness import ENVIRONMENT, WORK, run, start_cluster, wait_for

PREFIX = WORK / "wine"
DRIVE = PREFIX / "drive_c"
PROGRAM = r"C:\登记 工具\registryctl.exe"
# The overrides stop wine from offering to download .NET and a browser engine, and from creating menu entries.
WINE = ENVIRONMENT | {
    "WINEPREFIX": str(PREFIX),
    "WINEDEBUG": "-all",
    "WINEDLLOVERRIDES": "mscoree=;mshtml=;winemenubuilder.exe=",
}
# Wine 8.0 does not have this function of Windows 10, which Rust's standard library calls.
PROCESS_PRNG = """
unsigned char SystemFunction036(void *, unsigned long);
__declspec(dllexport) int ProcessPrng(void *buffer, unsigned long long length) {
    return SystemFunction036(buffer, length);
}
"""


def setUpModule() -> None:
    PREFIX.mkdir()
    # Wine's background processes would otherwise keep the pipes of the first command open.
    subprocess.run(["wineserver", "--persistent"], env=WINE, check=True)
    unittest.addModuleCleanup(subprocess.run, ["wineserver", "--kill"], env=WINE, check=False)
    subprocess.run(["wine", "wineboot", "--init"], env=WINE, stdin=subprocess.DEVNULL, check=True)
    library = DRIVE / "windows/system32/bcryptprimitives.dll"
    if not library.exists():
        compiler = [
            "x86_64-w64-mingw32-gcc",
            "-shared",
            "-xc",
            "-",
            "-ladvapi32",
            "-o",
            str(library),
        ]
        subprocess.run(compiler, input=PROCESS_PRNG, text=True, check=True)
    [archive] = (WORK / "packages").glob("registryctl-*-windows-x86_64.zip")
    shutil.unpack_archive(archive, DRIVE)
    (DRIVE / archive.stem).rename(DRIVE / "登记 工具")
    # Wine cannot find a Chinese path under a locale that this machine has not installed.
    (DRIVE / "registryctl.exe").hardlink_to(DRIVE / "登记 工具/registryctl.exe")
    # The default browser is a command that records its argument.
    set_default(r"HKCR\.html", "recorded")
    set_default(
        r"HKCR\recorded\shell\open\command",
        r"C:\windows\system32\cmd.exe /c echo %1 >C:\opened.txt",
    )
    start_cluster()


def set_default(registry_key: str, value: str) -> None:
    run(["wine", "reg", "add", registry_key, "/ve", "/d", value, "/f"], WINE)


def write_script(text: str) -> list[str]:
    """Returns the command that runs a batch file, next to which registryctl.exe is found."""
    (DRIVE / "script.cmd").write_text(text, newline="\r\n")
    return ["wine", "cmd", "/c", r"C:\script.cmd"]


class Windows(client.ClientTests):
    interrupted = 130

    @classmethod
    def setUpClass(cls) -> None:
        cls.program = ["wine", PROGRAM]
        cls.environment = WINE
        [roaming] = DRIVE.glob("users/*/AppData/Roaming")
        cls.settings = roaming / "registryctl"

    def assert_protected(self, key: Path) -> None:
        text = key.read_text()
        self.assertTrue(text.startswith("-----BEGIN DPAPI PROTECTED KEY-----"), key)
        self.assertNotIn("PRIVATE KEY", text)

    def test_a_double_click_opens_the_first_page_without_the_key_on_a_command_line(self) -> None:
        opened = DRIVE / "opened.txt"
        opened.unlink(missing_ok=True)
        terminal = self.terminal(self.program)
        link = terminal.expect(client.LINK)
        self.assertIn("setup/app.js", client.request(link, "/"))
        argument = wait_for(
            "the browser", lambda: opened.exists() and opened.read_text().strip(' "\n') or None
        )
        self.assertNotIn(link.split("=")[1], argument)
        redirect = Path(run(["wine", "winepath", "--unix", argument], WINE).strip())
        self.assertIn(link, redirect.read_text())
        terminal.press(client.CTRL_C)
        self.assertEqual(terminal.exit_code(), 0)
        self.assertFalse(redirect.exists())

    def test_after_a_double_click_an_error_stays_until_it_is_read(self) -> None:
        self.settings.mkdir()
        (self.settings / "contexts.toml").write_text("current = ")
        terminal = self.terminal(self.program)
        terminal.expect("(?s)contexts file cannot be used.*press Enter")
        self.assertIsNone(terminal.process.poll())
        terminal.press("\r")
        self.assertNotEqual(terminal.exit_code(), 0)

    def test_no_arguments_in_a_shell_or_a_script_show_the_usage(self) -> None:
        self.terminal(write_script('"%~dp0registryctl.exe"\n')).expect("Usage:")
        self.assertIn("Usage:", self.ctl("", code=2))

    def test_the_archive_has_a_script_that_replaces_the_certificate(self) -> None:
        self.add_context()
        terminal = self.terminal(["wine", "cmd", "/c", r"C:\登记 工具\replace-certificate.cmd"])
        defaults = json.loads(client.request(terminal.expect(client.LINK), "/api/setup"))
        self.assertEqual(defaults["name"], "登记")
        terminal.press(client.CTRL_C)

    def test_the_display_language_applies_without_locale_variables(self) -> None:
        script = write_script('@set LANG=\n@set LC_ALL=\n@"%~dp0registryctl.exe" --help\n')
        self.assertIn("用法", run(script, WINE | {"LC_ALL": "zh_CN.UTF-8"}))
        self.assertIn("Usage:", run(script, WINE))

    def test_the_next_page_is_suggested_in_the_syntax_of_powershell(self) -> None:
        self.add_context()
        terminal = self.terminal([*self.program, "account", "list", "--page-size", "1"])
        terminal.expect(r"next: & 'C:.*registryctl\.exe' account list")

    def test_backups_and_drills_are_refused_clearly(self) -> None:
        for line in ("backup create --out backup", "drill all"):
            self.assertIn("run this command on Linux", self.ctl(line, code=2))

    def test_the_sandbox_says_where_to_run_it(self) -> None:
        self.assertIn("WSL", self.ctl("sandbox", code=2))
