# Advisories appear without a commit, so they fail this weekly job instead of local builds and the gate.
name: Audit

on:
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      # Webhook.Cluster references every other shipped project, directly or not, so this audits all of them.
      # NU1903 is a high advisory, and NU1904 a critical one.
      # NU1900 means that the advisories could not be downloaded, and NU1905 that the feed serves none.
      - run: >-
          dotnet restore src/Webhook.Cluster --force --configfile .github/audit.config
          -p:NuGetAuditMode=all -warnaserror:NU1900,NU1903,NU1904,NU1905
