# Merges the test projects' lcov files for "./test --coverage", and prints the line coverage of each project in src.

/^SF:/ { file = $0; sub(/.*\/src\//, "", file) }

/^DA:/ {
  split(substr($0, 4), fields, ",")
  hits[file ":" fields[1]] += fields[2]
}

END {
  for (line in hits) {
    project = substr(line, 1, index(line, "/") - 1)
    lines[project]++
    lines["all"]++
    covered[project] += hits[line] > 0
    covered["all"] += hits[line] > 0
  }
  print "\nLine coverage (the lcov files are artifacts/tests/*/coverage.info):"
  fflush()
  sorted = "LC_ALL=C sort"
  for (project in lines)
    printf "  %-20s %5.1f %% of %5d lines\n", project, 100 * covered[project] / lines[project], lines[project] | sorted
  close(sorted)
}
