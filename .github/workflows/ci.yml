name: ci
on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call: # by a release
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    # The system that Bazaar is tested on. Some tests make networks and file systems of their own.
    container:
      image: node:24-bookworm
      options: --privileged
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the test of upgrades begins with an earlier commit
      - run: git config --global --add safe.directory '*'
      - run: bash .ci/run
