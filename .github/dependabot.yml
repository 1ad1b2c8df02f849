version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: weekly
    groups:
      # A separate pull request, because Akka.NET needs the review in docs/development/upgrading-akka.md.
      akka:
        patterns: ["Akka*", "Petabridge.*"]
      # The same goes for MudBlazor and docs/development/upgrading-blazor.md.
      mudblazor:
        patterns: ["MudBlazor"]
      nuget:
        patterns: ["*"]
        exclude-patterns: ["Akka*", "Petabridge.*", "MudBlazor"]
        update-types: [minor, patch]
    ignore:
      # The compatibility tests reference our released packages.
      - dependency-name: Webhook.*

  # There is no dotnet-sdk entry, because global.json names the minimum SDK. Raising it would lock out users of older SDKs,
  # and .ci/oldest-sdk would follow it instead of failing.

  # The major version of the base images must change together with TargetFramework.
  - package-ecosystem: docker
    directory: /docker
    schedule:
      interval: monthly
    ignore:
      - dependency-name: dotnet/*
        update-types: ["version-update:semver-major"]
      - dependency-name: webhook-actors

  # Before you merge a new major version of PostgreSQL, note that it cannot open an existing volume.
  - package-ecosystem: docker-compose
    directory: /docker
    schedule:
      interval: monthly
    ignore:
      - dependency-name: webhook-actors

  - package-ecosystem: npm
    directories: [/tests/eslint, /tests/openid, /tests/standardwebhooks, /tests/typescript, /tests/xapi]
    schedule:
      interval: monthly
    groups:
      npm:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
