name: ci
on:
  push:
    branches: [main] # other branches are tested through their pull requests
  pull_request:
  workflow_call: # by a release
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    # The system that Bazaar is tested on. Some tests make networks and file systems of their own.
    container:
      image: node:26-bookworm
      # Without the host's cgroup namespace, a test can't limit memory. --init reaps the processes that tests orphan.
      options: --privileged --cgroupns=host --init
      volumes:
        - /tmp # Podman's storage is here, and it can't be on the container's own overlayfs.
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the test of upgrades begins with an earlier commit
      # The runner owns the checkout. The setting is system-wide because some tests have their own HOME.
      - run: git config --system --add safe.directory '*'
      - run: bash .ci/run

  # The README's two commands, on macOS and on ARM.
  readme:
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Start the shop, order, and stop it
        run: |
          ./bin/bazaar up &
          shop=$!
          curl --fail --silent --retry 120 --retry-delay 5 --retry-all-errors http://127.0.0.1:8080/ready
          curl --fail-with-body --silent --show-error http://127.0.0.1:8080/orders -d '{"name":"Tux","quantity":1}'
          kill "$shop"
          wait "$shop"
      - run: ./bin/bazaar test
