"""The nodes, faults and checks of the conformance suite."""
