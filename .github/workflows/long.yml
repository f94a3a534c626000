name: long

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    name: .ci/long
    runs-on: ubuntu-latest
    timeout-minutes: 360
    # .ci/long installs Debian's packages, and its labs create network namespaces.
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
      - run: .ci/long
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: results-long
          path: artifacts/ci/logs
