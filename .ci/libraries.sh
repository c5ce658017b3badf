# shellcheck shell=bash
# Shared by the scripts that test the Python and Java libraries as a user would install them.
# Source it in the repository's root. It creates the temporary folder $work.

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export XDG_STATE_HOME=$work/state

# Builds and installs the wheel. Python then finds it, the test tools and the conformance suite.
install_wheel() {
  local wheel
  packages=$(.ci/setup-python)
  wheel=$(client/python/build "$work/wheel")
  python3 -m pip install --quiet --disable-pip-version-check --root-user-action ignore \
    --no-index --no-deps --target "$work/installed" "$wheel"
  export PYTHONPATH=$work/installed:$packages:$PWD/client/conformance PYTHONDONTWRITEBYTECODE=1
}

# Builds the jar, and compiles the given sources with it. `java` then finds their classes.
compile_with_jar() { # [OPTION...] SOURCE...
  local cache jar
  cache=$(.ci/setup-java)
  jar=$(client/java/build "$work/java")
  CLASSPATH=$jar:$(cat "$cache/classpath"):$work/classes
  export CLASSPATH LD_LIBRARY_PATH=$cache/native
  javac -J-XX:TieredStopAtLevel=1 -encoding UTF-8 -Xlint:all,-path -Werror -proc:none -d "$work/classes" "$@"
}

lint_python() { # FOLDER...
  python3 -m ruff check --quiet --no-cache "$@"
  python3 -m ruff format --quiet --no-cache --check "$@" ||
    { printf 'format the code: python3 -m ruff format %s\n' "$*" >&2; exit 1; }
  python3 -m mypy --no-error-summary --config-file client/conformance/mypy.ini \
    --cache-dir "$packages/../mypy-examples" "$@"
}
