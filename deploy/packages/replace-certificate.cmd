@rem Opens the page that replaces your TLS certificate or the registry's addresses.
@"%~dp0registryctl.exe" console --setup || pause
