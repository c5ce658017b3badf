"""Shows that the suite can fail, with drivers that have one flaw each."""
