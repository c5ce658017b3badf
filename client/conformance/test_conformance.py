"""Reports the verdict of each check on each client."""

import pytest
from selftest.flaws import FLAWS
from suite.runner import Check, Verdicts


@pytest.fixture
def violation(check: Check, client: str, verdicts: Verdicts) -> str:
    """A problem of the suite is raised here, so it is an error and not a failure."""
    violations = verdicts(check)
    if isinstance(violations, Exception):
        pytest.fail(f"The suite could not run this check: {violations}", pytrace=False)
    return violations.get(client, "")


def test_client(check: Check, client: str, violation: str) -> None:
    if flaw := FLAWS.get(client):
        assert flaw.verdict in violation, "the suite did not catch this flaw"
    elif violation:
        pytest.fail(f"Rule: {check.__doc__}\nFound: {violation}", pytrace=False)
