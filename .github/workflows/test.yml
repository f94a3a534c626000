name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: "1"
  DOTNET_NOLOGO: "1"

jobs:
  linux:
    name: Linux
    runs-on: ubuntu-latest
    timeout-minutes: 45
    # .ci/run installs Debian's packages, and its labs create network namespaces.
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - name: Install what the checkout and the SDK need
        run: |
          apt-get update -q
          apt-get install -yq --no-install-recommends ca-certificates curl git libatomic1 libicu72 procps
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the previous release is built from the history
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: .ci/run
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: results-linux
          path: artifacts/ci/logs

  test:
    name: ${{ matrix.name }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: Windows, os: windows-latest }
          - { name: macOS, os: macos-latest }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet test PeerPigeon.Actors.sln -c Release --filter "Category!=Long"

  publish:
    name: pigeon for ${{ matrix.runtime }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runtime: linux-arm64, os: ubuntu-24.04-arm }
          - { runtime: win-x64, os: windows-latest }
          - { runtime: osx-arm64, os: macos-latest }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - name: Publish
        run: dotnet msbuild build/Publish.proj -p:Runtimes=${{ matrix.runtime }}
      - name: Run the demo
        run: ./artifacts/${{ matrix.runtime }}/pigeon demo
