"""Connections, retries and streams. The modules in this package are internal."""
