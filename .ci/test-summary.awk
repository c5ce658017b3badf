# Summarizes the output of cargo-nextest and `cargo test --doc`. `status` is the exit status of the
# run: unless it is 0, the closing line reports a failure, whatever the output says.

BEGIN { SLOWEST_COUNT = 10; SLOW_SECONDS = 5; CAUSE_CHARACTERS = 300 }

function count(number, noun) {
  return (number + 0) " " noun (number == 1 ? "" : "s")
}

function repeat_command(arguments) {
  return "    again: make test" (profile ? "-release" : "") (at ? " AT=\"" at "\"" : "") " ARGS=\"" arguments "\"\n"
}

# Nextest calls a test program "package", "package::test" or "package::bin/name".
function target_option(program) {
  if (sub(/^.*::bin\//, "", program)) return "--bin " program
  return sub(/^.*::/, "", program) ? "--test " program : "--lib"
}

# Keeps the slowest tests, in descending order.
function record_duration(seconds, test,    place) {
  if (seconds < SLOW_SECONDS) return
  for (place = ++slow_count; place > 1 && slow_seconds[place - 1] < seconds; place--) {
    slow_seconds[place] = slow_seconds[place - 1]
    slow_tests[place] = slow_tests[place - 1]
  }
  slow_seconds[place] = seconds
  slow_tests[place] = test
}

# After this line nextest lists the failed tests a second time.
/^     Summary \[/ {
  finished = 1
  skipped = $(NF - 1)
}

# A result, such as "        PASS [   0.004s] ( 1/20) package::test module::name". The word ends in
# column 12, which distinguishes it from the indented output of a failed test.
!finished && substr($0, 13, 2) == " [" && /^ *[A-Z][A-Z0-9 +-]* \[ *[0-9.]+s\] / {
  result = substr($0, 1, 12)
  gsub(/^ +/, "", result)
  record_duration(substr($0, 15) + 0, $(NF - 1) " " $NF)
  if (result == "PASS" || result == "LEAK") {
    passed++
  } else {
    failed++
    cause = result == "TIMEOUT" ? " (timed out)" : result ~ /^SIG|^ABORT/ ? " (crashed with " result ")" : ""
    failures[failed] = "  " $NF cause "\n"
    commands[failed] = repeat_command(target_option($(NF - 1)) " -- --exact " $NF)
  }
}

# The output of a failed test follows its result.
/^ *files of this test's cluster: / && failed {
  sub(/^[^:]*: /, "")
  failures[failed] = failures[failed] "    its nodes' files and logs: " $0 "\n"
}

# The first panic or error of a failed test. A panic's message is on the line after its location.
has_panicked {
  sub(/^ +/, "")
  causes[failed] = causes[failed] " " substr($0, 1, CAUSE_CHARACTERS) "\n"
  has_panicked = 0
}
!finished && failed && !(failed in causes) && /^ +(thread .* panicked at |Error: )/ {
  has_panicked = sub(/^ +thread .* panicked at /, "")
  sub(/^ +/, "")
  causes[failed] = "    " substr($0, 1, CAUSE_CHARACTERS) (has_panicked ? "" : "\n")
}

# The examples in doc comments.
/^test .* \.\.\. ok$/ { passed++ }
/^test .* \.\.\. FAILED$/ {
  failures[++failed] = "  " substr($0, 6, length($0) - 16) "\n"
  commands[failed] = repeat_command("--doc")
}

/^error: could not compile / { uncompiled = 1 }

END {
  if (slow_count) print "\nSlowest tests:"
  for (place = 1; place <= slow_count && place <= SLOWEST_COUNT; place++)
    printf "  %5.0f s  %s\n", slow_seconds[place], slow_tests[place]
  if (failed) print "\nWhat failed:"
  for (place = 1; place <= failed; place++) printf "%s%s%s", failures[place], causes[place], commands[place]

  totals = count(failed, "test") " failed, " count(passed, "test") " passed"
  if (status == 74)
    last = "UNKNOWN: the output could not be stored in " output ". Free some disk space and run the tests again"
  else if (uncompiled)
    last = "FAILED: no test ran, because not everything compiled: see the first \"error\" in " output
  else if (failed)
    last = "FAILED: " totals ": the commands above repeat the failures, and the whole output is in " output
  else if (status != 0)
    last = "FAILED: " totals ", then the run ended with status " status ": the reason is at the end of " output
  else if (only_compile)
    last = "The tests are compiled, and no test ran because of --no-run"
  else if (passed == 0)
    last = "No test ran: no test has that name" ", or it runs only under make test" (profile ? "" : "-release")
  else
    last = "PASSED: " count(passed, "test") (skipped ? ", " skipped " skipped" : "") "; nothing to do"
  print "\n" last
}
