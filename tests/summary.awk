# Summarizes the logs of "dotnet test" for ./test: the failures, the slowest tests and the counts. Exits with 1 unless tests ran
# and all of them passed.

# Converts a duration such as "1 m 3 s" or "< 1 ms".
function seconds(duration,    words, count, i, total) {
  count = split(duration, words, " ")
  for (i = 2; i <= count; i++)
    total += words[i - 1] * (words[i] == "h" ? 3600 : words[i] == "m" ? 60 : words[i] == "s" ? 1 : words[i] == "ms" ? 0.001 : 0)
  return total
}

BEGIN { sorted = "sort -rn >\"" results "/durations.txt\"" }

FNR == 1 { in_failure = 0 }

/^  (Passed|Failed) .*\]$/ {
  match($0, /\[[^[]*\]$/)
  printf "%7.1f s  %s\n", seconds(substr($0, RSTART + 1, RLENGTH - 2)), substr($0, 10, RSTART - 11) | sorted
  in_failure = $1 == "Failed"
}
/^The test running when the crash occurred/ { in_failure = 1 }
/^(  Skipped |\[xUnit\.net |Test Run |Total tests: |This test may, or may not)/ { in_failure = 0 }
in_failure { print }

/^ +Passed: [0-9]+$/ { passed += $2 }
/^ +Failed: [0-9]+$/ { failed += $2 }
/^ +Skipped: [0-9]+$/ { skipped += $2 }

END {
  printf "" | sorted
  close(sorted)
  print "\nSlowest tests (all are in artifacts/tests/durations.txt):"
  for (i = 0; i < 10 && (getline line <(results "/durations.txt")) > 0; i++) print substr(line, 1, 160)
  print ""

  while ((getline program <(results "/missing-programs")) > 0) {
    left_out++
    if (!seen[program]++) programs = programs (programs == "" ? "" : ", ") program
  }
  if (left_out > 0) print left_out " tests were left out because these are missing: " programs
  skipped -= left_out
  if (skipped > 0) print skipped " tests were skipped, which counts as a failure"
  if (status != 0 && failed == 0) {
    print "The run failed without a failing test: an argument is wrong, fixture cleanup failed, or a test process hung or exited."
    print "See the logs in artifacts/tests."
    failed = 1
  }
  if (passed + failed == 0) print "No test ran."
  if (hint != "") print hint
  print passed + 0 " passed, " failed + skipped " failed"
  exit (failed + skipped > 0 || passed == 0)
}
