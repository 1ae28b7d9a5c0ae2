# shellcheck shell=sh disable=SC2046,SC2086 # The lists of files are meant to split, and the paths have no spaces.
# `bazaar test` runs this to choose the files for tap. `.taprc` lists the quick tier.
set -eu
cd -- "$(dirname -- "$0")/../.."
PATH=$PWD/node_modules/.bin:$PATH

usage='Usage: bazaar test [--unit | --slow | --soak | TEXT...]

Run the static checks and the quick tests, which need only Node.js.

  TEXT    run the test files of both tiers that have any TEXT in their path
  --unit  run only the static checks and the quick unit tests, which need no build
  --slow  run the other tier: long scenarios, browsers, PostgreSQL, containers, and upgrades
  --soak  run every test, and the randomized ones for hours instead of seconds'

run_tap() {
  stderr=$(mktemp)
  trap 'rm -f "$stderr"' EXIT
  # shellcheck disable=SC2094 # The reporter reads the file only after tap has ended.
  TAP_CHECK_LEFTOVERS=1 tap --reporter=tap "$@" </dev/null 2>"$stderr" | node tools/test/reporter.js "$stderr"
}

list_all_files() { find apps/*/test packages/*/test infra/test test -name '*.test.ts'; }

# Tests spend part of their time waiting, so it takes more files than cores to keep the cores busy. Slow tests start
# many processes each, so fewer of them run at once.
cores=$(node -p 'String(os.availableParallelism())')
quick_jobs=--jobs=$((cores + 2))
slow_jobs=--jobs=$((cores + 1))

case $* in
  '')
    bin/bazaar install
    if [ -d infra/node_modules ]; then
      run_tap "$quick_jobs"
    else
      echo 'leaving out infra, which needs the AWS tools; to include it, run ./bin/bazaar install --aws'
      run_tap "$quick_jobs" $(tap list | grep -v '^infra/')
    fi
    ;;
  --unit)
    run_tap "$quick_jobs" test/repo/static-checks.test.ts \
      $(tap list | grep -E '^(apps|packages)/' | grep -v /integration/)
    ;;
  --slow)
    bin/bazaar install --aws
    quick=$(tap list)
    run_tap "$slow_jobs" $(list_all_files | grep -vxF "$quick")
    ;;
  --soak)
    bin/bazaar install --aws
    export TAP_RCFILE=tools/test/soak.taprc BAZAAR_SOAK=1
    run_tap
    ;;
  -h | --help) echo "$usage" ;;
  -* | *' -'*) echo "$usage" >&2 && exit 2 ;;
  *)
    # Given a folder, tap would also run the helper modules in it.
    all=$(list_all_files)
    files=
    for text in "$@"; do
      text=${text#"$PWD"/}
      files="$files $(echo "$all" | grep -F -- "${text#./}")" ||
        { echo "bazaar: no test file has \"$text\" in its path" >&2 && exit 2; }
    done

    # Unit tests run the source. Any other test may start a shop, which runs the bundles.
    if echo $files | grep -Eq '(^| )(infra|test/deploy)/'; then
      bin/bazaar install --aws
    elif echo $files | grep -Eq '(^| )test/|/integration/'; then
      bin/bazaar install
    fi

    # TEXT can select slow tests, so use their limit.
    run_tap "$slow_jobs" $files
    ;;
esac
