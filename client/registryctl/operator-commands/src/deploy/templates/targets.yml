- targets:
@TARGETS@
