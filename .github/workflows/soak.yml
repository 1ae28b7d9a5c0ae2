name: soak
on:
  schedule:
    - cron: "17 2 * * 6" # every Saturday
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    # The same system as in ci.yml.
    container:
      image: node:26-bookworm
      options: --privileged --cgroupns=host --init
      volumes:
        - /tmp
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests of upgrades begin with earlier commits
      # The runner owns the checkout. The setting is system-wide because some tests have their own HOME.
      - run: git config --system --add safe.directory '*'
      - run: bash .ci/run --soak
