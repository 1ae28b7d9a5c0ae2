name: soak
on:
  schedule:
    - cron: "17 2 * * 6" # every Saturday
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    # The same system as in ci.yml.
    container:
      image: node:24-bookworm
      options: --privileged
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests of upgrades begin with earlier commits
      - run: git config --global --add safe.directory '*'
      - run: bash .ci/run --soak
