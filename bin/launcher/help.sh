# shellcheck shell=sh
# Answers the commands that need neither an installation nor a build.

# Prints a command's help, the version, or an error for a mistaken command, and exits. None of these is worth an
# installation or a build. Returns if the command has work to do. `npm run update-help` writes the files in bin/help.
respond_without_build() {
  wants_help=
  [ "$1" != help ] || { wants_help=1 && shift; }
  for argument in "$@"; do
    case $argument in -h | --help) wants_help=1 ;; esac
  done

  case $1 in
    help | -h | --help) exec cat -- "$root/bin/help.txt" ;;
    dev | setup)
      [ -z "$wants_help" ] || exec cat -- "$root/bin/$1-help.txt"
      return 0
      ;;
    start) [ $# -gt 1 ] || [ -n "$wants_help" ] || fail_usage "start needs a process; to start the shop, use: $0 up" ;;
    stop) fail_usage "unknown command \"stop\"; to stop the shop, use: $0 down" ;;
    --version) exec sed -n 's/^  "version": "\(.*\)",$/\1/p' "$root/package.json" ;;
  esac

  commands=$(sed -n 's/^  \([a-z][a-z]*\) .*/\1/p' "$root/bin/help.txt")
  for name in $commands; do
    [ "$name" = "$1" ] || continue
    [ -n "$wants_help" ] || return 0

    help_file=$root/bin/help/$name.${2-}.txt
    [ -f "$help_file" ] || help_file=$root/bin/help/$name.txt
    # shellcheck disable=SC2093 # The script is meant to end here.
    exec cat -- "$help_file"
  done

  fail_usage "unknown command \"$1\"; see $0 --help"
}

fail_usage() {
  printf 'bazaar: %s\n' "$*" >&2
  exit 2
}
