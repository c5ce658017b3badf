"""Builds the image's file system and runs commands in it, without a container engine."""

import json
import shlex
import shutil
from dataclasses import dataclass
from pathlib import Path

from .harness import CONTAINERS, REPOSITORY, run


@dataclass(frozen=True)
class Mount:
    source: Path
    target: str
    read_only: bool


class Image:
    """The result of executing the Dockerfile's last stage in a copy of a clean Debian."""

    def __init__(self, debian: Path, root: Path, programs: Path) -> None:
        self.root = root
        self.user, self.working_directory = "0:0", "/"
        self.entrypoint: list[str] = []
        self.default_arguments: list[str] = []
        self.health_check: list[str] = []
        run("cp", "-a", debian, root)
        # The tests have no DNS server. They publish names with `set_hosts`.
        (root / "etc/nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
        lines = (CONTAINERS / "Dockerfile").read_text().replace("\\\n", " ").splitlines()
        last_stage = max(index for index, line in enumerate(lines) if line.startswith("FROM "))
        for line in lines[last_stage + 1 :]:
            self._execute(line, programs)

    def _execute(self, line: str, programs: Path) -> None:
        instruction, _, rest = line.partition(" ")
        match instruction:
            case "" | "#" | "EXPOSE" | "STOPSIGNAL":
                pass
            case "RUN":
                run("chroot", self.root, "sh", "-c", rest)
            case "COPY":
                self._copy(rest.split(), programs)
            case "USER":
                self.user = rest.strip()
            case "WORKDIR":
                self.working_directory = rest.strip()
            case "ENTRYPOINT":
                self.entrypoint = json.loads(rest)
            case "CMD":
                self.default_arguments = json.loads(rest)
            case "HEALTHCHECK":
                self.health_check = json.loads(rest.partition("CMD ")[2])
            case _:
                raise NotImplementedError(f"the Dockerfile instruction {instruction}")

    def _copy(self, words: list[str], programs: Path) -> None:
        if words[0] == "--from=build":
            for program in ("registry-node", "registryctl"):
                shutil.copy2(programs / program, self.path(words[-1]))
        else:
            shutil.copy2(REPOSITORY / words[-2], self.path(words[-1]))

    def path(self, inside: str) -> Path:
        return self.root / inside.lstrip("/")

    def set_hosts(self, lines: list[str]) -> None:
        """Replaces /etc/hosts atomically for all containers."""
        draft = self.path("/etc/hosts.new")
        draft.write_text("\n".join(["127.0.0.1 localhost", *lines]) + "\n")
        draft.replace(self.path("/etc/hosts"))

    def launcher(
        self,
        mounts: list[Mount],
        environment: dict[str, str],
        *,
        read_only: bool,
        user: str | None = None,
        working_directory: str | None = None,
    ) -> list[str]:
        """Returns a command line that runs the words appended to it in a container."""
        steps = []
        for mount in [Mount(self.root, "/", read_only), *mounts]:
            target = self.path(mount.target)
            if mount.source.is_dir():
                target.mkdir(parents=True, exist_ok=True)
            else:
                target.touch()
            options = "bind,ro" if mount.read_only else "bind"
            steps.append(shlex.join(["mount", "-o", options, str(mount.source), str(target)]))
        steps.append(shlex.join(["mount", "-t", "proc", "proc", str(self.path("/proc"))]))
        enter = ["chroot", f"--userspec={user or self.user}", str(self.root)]
        enter += ["env", "-i", "-C", working_directory or self.working_directory]
        enter += ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"]
        enter += [f"{name}={value}" for name, value in environment.items()]
        steps.append(f'exec {shlex.join(enter)} "$@"')
        return ["unshare", "--mount", "sh", "-euc", "\n".join(steps), "container"]
