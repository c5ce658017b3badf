"""Installs the packages on hosts with systemd, and follows the documentation on them."""

import argparse
import shutil
import signal
import sys
import traceback
from pathlib import Path

import packages
from checks import Failure
from cluster import Lab
from hosts import Hardware, create_network
from pages import REPOSITORY
from scenarios import NEED_PREVIOUS_RELEASE, SCENARIOS


def absolute(path: str) -> Path:
    return Path(path).resolve()


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="deploy/installation/run", description=__doc__)
    add = parser.add_argument
    add("programs", type=absolute, help="folder with both programs, or with their .deb packages")
    add("scenarios", nargs="+", choices=[*SCENARIOS, "all"])
    add("--previous", type=absolute, help="the same folder for the release to upgrade from")
    add("--previous-commit", help="commit of that release, whose scripts pack its programs")
    add("--libraries", type=absolute, help="folder of shared libraries that the programs need")
    add("--logs", type=absolute, default=REPOSITORY / "target/installation", help="log folder")
    for prepared_by_run in ("--system", "--tools", "--cgroup", "--work"):
        add(prepared_by_run, type=absolute, required=True, help=argparse.SUPPRESS)
    arguments = parser.parse_intermixed_args()
    if "all" in arguments.scenarios:
        arguments.scenarios = list(SCENARIOS)
    if NEED_PREVIOUS_RELEASE.intersection(arguments.scenarios) and not arguments.previous:
        parser.error("an upgrade from the previous release needs --previous")
    return arguments


def passes(name: str, lab: Lab) -> bool:
    logs = lab.transcript.parent
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    print(f"scenario {name}", flush=True)
    try:
        SCENARIOS[name](lab)
    except (Failure, KeyError) as failure:
        # A KeyError means that a response lacks a documented field.
        cause = str(failure) if isinstance(failure, Failure) else traceback.format_exc()
        for host in lab.hosts:
            host.save_journal(logs)
        print(f"FAILED\n{cause}\nAll commands and the hosts' journals are in {logs}", flush=True)
        return False
    finally:
        for host in lab.hosts:
            host.power_off()
        shutil.rmtree(lab.disks, ignore_errors=True)
    return True


def main() -> int:
    # As the first process of its namespace, the test would otherwise ignore SIGTERM.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    arguments = parse_arguments()
    work: Path = arguments.work
    release = packages.release(arguments.programs, work / "release")
    previous = None
    if arguments.previous:
        previous = packages.release(
            arguments.previous, work / "previous", arguments.previous_commit
        )
    create_network()
    hardware = Hardware(arguments.system, arguments.cgroup, arguments.libraries)
    failed = 0
    for name in arguments.scenarios:
        transcript = arguments.logs / name / "commands.log"
        lab = Lab(hardware, release, previous, arguments.tools, work / name, transcript, [])
        failed += not passes(name, lab)
    print(f"\n{len(arguments.scenarios) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
