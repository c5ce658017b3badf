"""The machines of the test and the network between them."""

import itertools
import os
import shutil
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

from checks import eventually, require

DOMAIN = "registry.example"
# A host is named after its site and a digit: sh-2 has the address 10.1.0.2.
SITES = {"sh": 1, "wh": 2, "office": 3}
BRIDGE = "switch"
TEST_ADDRESS = "10.0.0.1"
ENVIRONMENT = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8", "HOME=/root"]

_cable_numbers = itertools.count()


def address_of(name: str) -> str:
    site, number = name.split("-")
    return f"10.{SITES[site]}.0.{number}"


def _ip(arguments: str, namespace_of: int | None = None) -> None:
    enter = ["nsenter", f"--target={namespace_of}", "--net"] if namespace_of else []
    subprocess.run([*enter, "ip", *arguments.split()], check=True)


def create_network() -> None:
    """Creates the switch. The test itself is connected too, in the role of Prometheus."""
    _ip(f"link add {BRIDGE} address 02:00:00:00:00:01 up type bridge")
    _ip(f"address add {TEST_ADDRESS}/14 dev {BRIDGE}")
    _ip("link set lo up")


@dataclass(frozen=True)
class Hardware:
    """What all hosts are made from. The script `boot` describes the folders."""

    system: Path
    cgroup: Path
    libraries: Path | None


class Host:
    def __init__(self, name: str, hardware: Hardware, disk: Path) -> None:
        self.name = name
        self.address = address_of(name)
        self._hardware = hardware
        self._disk = disk
        self._boot: subprocess.Popen[bytes] | None = None
        self._systemd = 0
        self._cable = ""

    @property
    def is_on(self) -> bool:
        return self._boot is not None

    def power_on(self) -> None:
        self._cable = f"cable{next(_cable_numbers)}"
        cgroup = self._hardware.cgroup / self._cable
        cgroup.mkdir()
        self._disk.mkdir(parents=True, exist_ok=True)
        script = Path(__file__).with_name("boot")
        libraries = self._hardware.libraries or ""
        log = self._disk / "boot.log"
        with log.open("ab") as output:
            self._boot = boot = subprocess.Popen(
                [script, self._hardware.system, self._disk, cgroup, self.name, libraries],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )

        def find_systemd() -> int:
            if boot.poll() is not None:
                self._boot = None
                raise RuntimeError(f"{self.name} did not boot: {log.read_text()}")
            members = cgroup / "init.scope/cgroup.procs"
            pids = members.read_text().split() if members.exists() else []
            # The group also holds the parent of systemd, and briefly each of its children.
            found = [int(pid) for pid in pids if _is_child(int(pid), boot.pid)]
            require(found, f"systemd has not started on {self.name}")
            return found[0]

        self._systemd = eventually(find_systemd)
        names = [f"{site}-{number}" for site in SITES for number in range(1, 10)]
        known = "".join(f"{address_of(name)} {name}.{DOMAIN} {name}\n" for name in names)
        self.path("/etc/hosts").write_text(f"127.0.0.1 localhost\n{known}")
        # A fixed hardware address keeps the neighbours' ARP caches valid across a reboot.
        mac = "02:00:" + ":".join(f"{int(part):02x}" for part in self.address.split("."))
        peer = f"peer name eth0 address {mac} netns {self._systemd}"
        _ip(f"link add {self._cable} master {BRIDGE} up type veth {peer}")
        _ip(f"address add {self.address}/14 dev eth0", self._systemd)
        _ip("link set eth0 up", self._systemd)
        eventually(self._require_booted)

    def _require_booted(self) -> None:
        state = self.output("systemctl is-system-running --wait").strip()
        require(state in ("running", "degraded"), f"{self.name} is not up: {state}")

    def unplug(self) -> None:
        _ip(f"link set {self._cable} down")

    def power_off(self) -> None:
        """Cuts the power. The cable goes first, so that no peer sees its connections close."""
        if self._boot is None:
            return
        self.unplug()
        os.kill(self._systemd, signal.SIGKILL)
        self._boot.wait()
        self._boot = None

    def shell(self, script: str) -> list[str]:
        """Returns the command line that runs a script on this host as root."""
        spaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup"]
        enter = ["nsenter", f"--target={self._systemd}", *spaces]
        return [*enter, "env", "-i", "-C", "/root", *ENVIRONMENT, "bash", "-ec", script]

    def output(self, script: str) -> str:
        """Returns what a script prints, whether or not it succeeds."""
        result = subprocess.run(self.shell(script), capture_output=True, text=True, check=False)
        return result.stdout + result.stderr

    def path(self, path: str) -> Path:
        """Returns where the test sees a file of this host. Relative paths start at /root."""
        return Path(f"/proc/{self._systemd}/root") / (Path("/root") / path).relative_to("/")

    def receive(self, source: Path, path: str) -> None:
        """Copies a file or folder to this host. The copy keeps its mode and belongs to root."""
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        if source.is_dir():
            shutil.copytree(source, self.path(path))
        else:
            shutil.copy(source, self.path(path))

    def save_journal(self, folder: Path) -> None:
        journals = self._disk / "upper/var/log/journal"
        if self.is_on:
            text = self.output("journalctl --no-pager --output=short-precise")
            (folder / f"{self._disk.name}.log").write_text(text)
        elif journals.exists():
            shutil.copytree(journals, folder / f"{self._disk.name}.journal")


def _is_child(pid: int, parent: int) -> bool:
    try:
        return f"\nPPid:\t{parent}\n" in Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return False  # The process has ended meanwhile.
