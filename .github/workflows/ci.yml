name: CI

on:
  push:
    branches: [main]
    tags: ["**"]
  pull_request:
  workflow_dispatch:

# No job can write to the repository or to a registry. A tag's archives, packages and image are only attached to the run.
permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: .ci/run --quick

  system:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Remove the runner's MySQL, which conflicts with the MariaDB that the tests install
        run: |
          sudo DEBIAN_FRONTEND=noninteractive apt-get purge --yes 'mysql-server*' 'mysql-client*'
          sudo rm -rf /var/lib/mysql
      - run: .ci/run --system

  # These jobs are informative: a failed step is only a warning, so the commit stays green.
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 50
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - id: tests
        run: dotnet test --blame-hang-timeout 15m --blame-hang-dump-type none
        continue-on-error: true
        timeout-minutes: 30
      - id: demo
        run: dotnet run --project src/Webhook.Cluster -- demo
        continue-on-error: true
        timeout-minutes: 5
      - id: cluster-demo
        run: dotnet run --project src/Webhook.Cluster -- demo --cluster
        continue-on-error: true
        timeout-minutes: 5
      - if: contains(steps.*.outcome, 'failure')
        run: echo "::warning::The quick tests or a demo failed on ${{ matrix.os }}."

  # The only check of this optional build. The release job does not depend on it.
  petabridge-cmd:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - name: Compile the build with Petabridge.Cmd
        timeout-minutes: 10
        run: dotnet build src/Webhook.Cluster --configuration Release -p:PetabridgeCmd=true
      - name: Start a node, and list its members with pbm
        timeout-minutes: 5
        shell: bash
        run: |
          dotnet tool install --global pbm --allow-roll-forward
          dotnet src/Webhook.Cluster/bin/Release/net11.0/Webhook.Cluster.dll >node.log 2>&1 &
          node=$!
          trap 'kill "$node" || true; cat node.log' EXIT
          curl --fail --silent --show-error --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:8080/healthz/ready
          ~/.dotnet/tools/pbm 127.0.0.1:9110 cluster show | tee members.txt
          grep -i 'webhook@127.0.0.1:4053 .* up ' members.txt

  release:
    if: github.ref_type == 'tag'
    needs: [quick, system]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - name: Check that the tag matches the version
        run: |
          version=$(dotnet msbuild src/Webhook.Cluster -getProperty:Version)
          if [[ ${GITHUB_REF_NAME#v} != "$version" ]]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but Directory.Build.props has version $version."
            exit 1
          fi
          echo "VERSION=$version" >>"$GITHUB_ENV"
      - run: .ci/release --strict
      - uses: actions/upload-artifact@v7
        with:
          name: release-${{ env.VERSION }}
          path: artifacts/release
          if-no-files-found: error
      # The Dockerfile cross-compiles, so the Arm image needs no emulator.
      - uses: docker/setup-buildx-action@v4
      - name: Build the image
        run: >-
          docker buildx build --file docker/Dockerfile --platform linux/amd64,linux/arm64 --tag "webhook-actors:$VERSION"
          --output "type=oci,dest=$RUNNER_TEMP/webhook-actors.tar" .
      - run: .ci/check-runtime --strict "$RUNNER_TEMP/webhook-actors.tar"
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ env.VERSION }}
          path: ${{ runner.temp }}/webhook-actors.tar
          if-no-files-found: error
