"""The tests of registryctl that are the same on every platform."""

import base64
import json
import shutil
import unittest
import urllib.request
from pathlib import Path
from typing import Any

from harness import (
    PKI,
    TIMEOUT_S,
    WORK,
    LossyRelay,
    endpoints,
    has_account,
    leader,
    query,
    run,
    wait_for,
)
from terminal import Terminal

CTRL_C = "\x03"
LINK = r"http://127\.0\.0\.1:\d+/#key=[0-9a-f]{64}"
# Paths are relative to the working folder, so that they are valid on Windows too.
OFFICER = "cluster/pki/registry-officer-1"


def request(link: str, path: str, form: dict[str, Any] | None = None) -> str:
    """Sends a request as the console's page would."""
    origin, key = link.split("/#key=")
    body = json.dumps(form).encode() if form else None
    headers = {"Authorization": f"Bearer {key}", "Origin": origin}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(
        urllib.request.Request(origin + path, body, headers), timeout=TIMEOUT_S
    ) as response:
        return str(response.read().decode())


def encoded(path: Path) -> str:
    return base64.b64encode(path.read_bytes()).decode()


class ClientTests(unittest.TestCase):
    """A subclass sets the attributes, and says how its platform protects a key."""

    program: list[str]
    environment: dict[str, str]
    # The folder in which the program is expected to store its contexts.
    settings: Path
    # The exit code after Ctrl-C, as Python reports it.
    interrupted: int

    def assert_protected(self, key: Path) -> None:
        raise NotImplementedError

    def setUp(self) -> None:
        shutil.rmtree(self.settings, ignore_errors=True)

    def ctl(self, line: str, code: int = 0) -> str:
        return run([*self.program, *line.split()], self.environment, code)

    def json(self, line: str) -> Any:
        return json.loads(self.ctl(f"{line} --output json"))

    def terminal(self, command: list[str], **variables: str) -> Terminal:
        terminal = Terminal(command, self.environment | variables)
        self.addCleanup(terminal.close)
        return terminal

    def add_context(self) -> None:
        self.ctl(f"context add 登记 --endpoints {endpoints()} --identity {OFFICER}")

    def test_a_saved_context_is_used_for_a_write(self) -> None:
        self.add_context()
        self.assertIn("登记", (self.settings / "contexts.toml").read_text(encoding="utf-8"))
        self.ctl("account open --uscc 91420100MA4EXAMP9F --name 桌面电力")
        self.assertTrue(has_account("桌面电力"))
        self.ctl("context remove 登记")
        self.assertEqual(self.json("context list")["contexts"], [])

    def test_chinese_appears_in_a_terminal_and_in_a_pipe(self) -> None:
        self.add_context()
        self.assertIn("角色", self.ctl("whoami --lang zh"))
        self.terminal([*self.program, "whoami", "--lang", "zh"]).expect("角 ?色")

    def test_an_interrupted_write_reports_its_unknown_outcome(self) -> None:
        relay = LossyRelay(leader(), lambda: has_account("Lost"))
        self.addCleanup(relay.listener.close)
        line = "account open --uscc 91330100799655058B --name Lost"
        line += f" --request-id lost-1 --timeout 600 --identity {OFFICER}"
        terminal = self.terminal([*self.program, *line.split(), "--endpoints", relay.address])
        wait_for("the write to be applied", relay.has_dropped.is_set)
        terminal.press(CTRL_C)
        terminal.expect("the write with request id lost-1 is unknown")
        self.assertEqual(terminal.exit_code(), self.interrupted)

    def test_new_keys_are_protected_and_can_be_read_again(self) -> None:
        self.ctl("pki init --out own-pki --node 11:sh-1")
        folder = WORK / "own-pki"
        self.addCleanup(shutil.rmtree, folder)
        # Issuing reads the CA's key, and `whoami` reads both of the user's keys.
        self.ctl("pki issue --dir own-pki --role bank --name 777")
        self.ctl("signing new-key --out own-pki/users/bank-777.signing.key")
        self.assertEqual(self.json("whoami --identity own-pki/bank-777")["name"], "777")
        keys = list(folder.rglob("*.key"))
        self.assertIn(folder / "users/bank-777.signing.key", keys)
        for key in keys:
            self.assert_protected(key)

    def test_one_request_and_one_reply_give_a_working_context(self) -> None:
        self.addCleanup(shutil.rmtree, WORK / "mail")
        holder = "--role auditor --name desktop"
        self.ctl(f"pki request {holder} --out mail")
        sign = f"pki sign mail --dir cluster/pki {holder} --new-key --out mail"
        fingerprint = self.json(f"{sign} --endpoints {endpoints()}")["client_ca_fingerprint"]
        self.ctl(f"pki accept mail/auditor-desktop.reply --client-ca {fingerprint}")
        self.assertEqual(self.json("whoami")["context"], "auditor-desktop")
        self.ctl("bank list")
        [key] = self.settings.rglob("auditor-desktop.key")
        self.assert_protected(key)

    def test_files_and_folders_are_written(self) -> None:
        self.add_context()
        policy, published = WORK / "policy.txt", WORK / "published"
        self.ctl("journal policy draft --origin ets.example/registry --out policy.txt")
        self.addCleanup(policy.unlink)
        proposal = self.json("journal policy set policy.txt")
        with (PKI / "accepted-policies.txt").open("a") as accepted:
            print(proposal["policy_sha256"], file=accepted)
        approval = f"control approve --proposal {proposal['proposal_id']} --sha256 {proposal['content_sha256']}"
        query(approval, "registry-officer-2")
        self.addCleanup(shutil.rmtree, published)
        # The second run replaces files and locks a folder that exists.
        for _ in range(2):
            self.ctl("journal publish --out published")
        self.assertTrue((published / "checkpoint").read_text(encoding="utf-8"))

    def test_a_form_stores_its_request_and_sends_it(self) -> None:
        self.add_context()
        line = "console --no-browser --port 0 --requests requests"
        link = self.terminal([*self.program, *line.split()]).expect(LINK)
        entered = {"uscc": "9144030071526726XG", "name": "表单电力", "kind": "emitter"}
        form = {"command": "account open", "entered": entered}
        request_id = json.loads(request(link, "/api/review", form))["id"]

        def stored() -> Any:
            return json.loads(request(link, f"/api/request?id={request_id}"))

        self.assertFalse(has_account("表单电力"))
        confirmation = {"id": request_id, "content_sha256": stored()["content_sha256"]}
        request(link, "/api/confirm", confirmation)
        wait_for("the outcome", lambda: stored()["summary"]["state"] == "done" or None)
        self.assertTrue(has_account("表单电力"))
        self.assertTrue(list((WORK / "requests").glob(f"*/{request_id}/request.json")))

    def test_the_first_page_imports_a_certificate_and_the_console_takes_over(self) -> None:
        terminal = self.terminal(
            [*self.program, "console", "--setup", "--no-browser", "--port", "0"]
        )
        link = terminal.expect(LINK)
        self.assertIn("setup/app.js", request(link, "/"))
        form = {"language": "zh", "name": "registry", "endpoints": endpoints()}
        form |= {"ca": encoded(PKI / "client-ca.pem"), "cert": encoded(PKI / "users/auditor-1.pem")}
        form["key"] = encoded(PKI / "users/auditor-1.key")
        self.assertEqual(json.loads(request(link, "/api/setup", form)), {"saved": "registry"})
        self.assertEqual(json.loads(request(link, "/api/now"))["role"], "auditor")
        terminal.press(CTRL_C)
        self.assertEqual(terminal.exit_code(), 0)
        [key] = self.settings.rglob("*.key")
        self.assert_protected(key)
        self.assertTrue(self.json("bank list")["banks"])
