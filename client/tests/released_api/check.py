"""Checks the promise to programs that were written for an earlier release.

    python3 check.py SEMVER_CHECKS_PROGRAM WORK_FOLDER

It compares the Rust libraries with each release, and compiles each release's Rust examples against
the current libraries. `differences.txt` lists the accepted differences, which the changelog must
explain. `REWRITE=1` rewrites that list.
"""

import difflib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
DIFFERENCES = Path(__file__).with_name("differences.txt")
LIBRARIES = {
    "2ef6cba": ["client"],
    "c16668c9": ["client", "audit", "core", "proof", "tables"],
    "bbe6f6ea": ["client", "audit", "core", "keys", "proof", "tables"],
}
EXAMPLE = re.compile(r"(?ms)^```(?:rust,)?no_run\n(.*?)^```$")
EXAMPLES_MANIFEST = """\
[package]
name = "released-examples"
edition = "2024"
[dependencies]
registry-client = {{ path = "{client}" }}
tokio = {{ version = "1", features = ["macros", "rt-multi-thread"] }}
[workspace]
"""


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", "-C", ROOT, *arguments], text=True)


def cargo(folder: Path, work: Path, *arguments: str) -> None:
    # Only rustdoc's JSON output needs the unstable options.
    environment = os.environ | {
        "CARGO_TARGET_DIR": str(work / "target"),
        "RUSTC_BOOTSTRAP": "1",
        "RUSTDOCFLAGS": "-Zunstable-options --output-format=json --cap-lints=allow "
        "--document-private-items --document-hidden-items",
    }
    command = ["cargo", "--quiet", *arguments]
    subprocess.run(command, cwd=folder, env=environment, check=True)


def describe(source: Path, libraries: list[str], work: Path, out: Path) -> None:
    """Writes rustdoc's description of each library to the folder `out`."""
    packages = [f"--package=registry-{name}" for name in libraries]
    cargo(source, work, "doc", "--locked", "--no-deps", "--lib", *packages)
    shutil.rmtree(out, ignore_errors=True)
    # Moving the files makes Cargo write them again, also for the same version number.
    (work / "target" / "doc").rename(out)


def describe_release(release: str, work: Path) -> Path:
    compiler = subprocess.check_output(["rustc", "--version"], text=True).split()[1]
    out, source = work / f"{release}-{compiler}", work / f"source-{release}"
    if not out.exists():
        source.mkdir(parents=True, exist_ok=True)
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", release])
        subprocess.run(["tar", "-xm", "-C", source], input=archive, check=True)
        describe(source, LIBRARIES[release], work, out)
        shutil.rmtree(source)
    return out


def differences(program: str, old: Path, new: Path) -> list[str]:
    """Returns one line for each change that a minor release must not make."""
    files = ["--baseline-rustdoc", str(old), "--current-rustdoc", str(new)]
    done = subprocess.run(
        [program, "semver-checks", "--release-type=minor", "--color=never", *files],
        capture_output=True,
        text=True,
        check=False,
    )
    found = [
        f"{lint}: {re.split(r',? (?:previously )?in (?:file )?[^ ]*[.]rs', line)[0].strip()}"
        for lint, lines in re.findall(
            r"(?ms)^--- failure (\w+):.*?^Failed in:\n(.*?)(?:\n\n|\Z)", done.stdout
        )
        for line in lines.splitlines()
    ]
    if done.returncode != 0 and not found:
        sys.exit(f"cargo-semver-checks failed on {old}:\n{done.stderr}")
    return sorted(set(found))


def is_moved(release: str, difference: str) -> bool:
    """The checker does not follow an item into another crate. `main.rs` uses these items."""
    return release == "2ef6cba" and difference.split(":")[0].endswith("_missing")


def compile_examples(work: Path) -> int:
    package = work / "examples"
    shutil.rmtree(package, ignore_errors=True)
    (package / "examples").mkdir(parents=True)
    (package / "Cargo.toml").write_text(
        EXAMPLES_MANIFEST.format(client=ROOT / "client")
    )
    shutil.copy(ROOT / "Cargo.lock", package)
    count = 0
    for release in LIBRARIES:
        for file in git("grep", "-l", "```.*no_run", release, "client", "docs").split():
            text = re.sub(r"(?m)^ *//[/!] ?", "", git("show", file))
            for example in EXAMPLE.findall(text):
                count += 1
                # As in rustdoc, `#` hides a line, and `main` is optional.
                code = re.sub(r"(?m)^# ", "", example)
                code = code if "fn main" in code else f"fn main() {{\n{code}}}\n"
                path = package / "examples" / f"release_{release}_{count}.rs"
                path.write_text(f"#![allow(unused)]\n{code}")
    cargo(package, work, "check", "--offline", "--examples")
    return count


def main(program: str, work: Path) -> None:
    current, lines = work / "current", []
    describe(ROOT, LIBRARIES["bbe6f6ea"], work, current)
    for release, libraries in LIBRARIES.items():
        old = describe_release(release, work)
        for library in libraries:
            name = f"registry_{library}.json"
            found = differences(program, old / name, current / name)
            lines += [
                f"{release} {library} {line}\n"
                for line in found
                if not is_moved(release, line)
            ]
    if os.environ.get("REWRITE"):
        DIFFERENCES.write_text("".join(lines))
    accepted = DIFFERENCES.read_text().splitlines(keepends=True)
    if changes := "".join(
        difflib.unified_diff(accepted, lines, "accepted", "found", n=0)
    ):
        sys.exit(
            f"{changes}\nRestore the released API, or explain the difference in the changelog."
        )
    changelog = (ROOT / "CHANGELOG.md").read_text("utf-8")
    for enum in set(re.findall(r"variant (\w+):", "".join(lines))):
        if not re.search(rf"\| `(\w+::)*{enum}` \|", changelog):
            sys.exit(
                f"The changelog's tables lack the enum {enum}, which has new variants."
            )
    print(f"The Rust libraries have only the {len(lines)} accepted differences.")
    print(f"{compile_examples(work)} released Rust examples compile unchanged.")


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
