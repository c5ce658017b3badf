# shellcheck shell=bash
# Shared by the scripts that test the Python and Java libraries as a user would install them.
# Source it in the repository's root. It creates the temporary folder $work.

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Builds and installs the wheel. Python then finds it, the test tools and the conformance suite.
install_wheel() {
  local wheel
  packages=$(.ci/setup-python)
  wheel=$(client/python/build "$work/wheel")
  python3 -m pip install --quiet --disable-pip-version-check --root-user-action ignore \
    --no-index --no-deps --target "$work/installed" "$wheel"
  export PYTHONPATH=$work/installed:$packages:$PWD/client/conformance PYTHONDONTWRITEBYTECODE=1
}

lint_python() { # FOLDER...
  python3 -m ruff check --quiet --no-cache "$@"
  python3 -m ruff format --quiet --no-cache --check "$@" ||
    { printf 'format the code: python3 -m ruff format %s\n' "$*" >&2; exit 1; }
  python3 -m mypy --no-error-summary --config-file client/conformance/mypy.ini \
    --cache-dir "$packages/../mypy-examples" "$@"
}
