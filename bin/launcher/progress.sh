# shellcheck shell=sh
# Shows the progress of a long step, and explains its failure.

# run_step LABEL COMMAND...: runs a command with its output in $log. Prints a dot per second, then the elapsed time.
run_step() {
  label=$1
  shift
  started_at=$(date +%s)
  printf 'bazaar: %s ' "$label" >&2
  print_dots 9>&- &
  ticker=$!
  status=0
  # The user's NODE_OPTIONS are meant for other programs.
  NODE_OPTIONS='' "$@" >"$log" 2>&1 </dev/null || status=$?
  stop_ticker
  if [ "$status" -ne 0 ]; then
    printf ' failed\n' >&2
    ! grep -Eq 'ENOTFOUND|EAI_AGAIN|ENETUNREACH|ECONNREFUSED|ETIMEDOUT' "$log" ||
      fail "$label failed: can't reach the package registry; check your network connection, and see $log"
    tail -n 20 -- "$log" >&2
    fail "$label failed with status $status; the full output is in $log"
  fi
  printf ' %s s\n' "$(($(date +%s) - started_at))" >&2
}

# Prints a dot per second until this script exits. `sleep` must not hold the output open, or its reader would block.
print_dots() {
  while kill -0 "$$" 2>/dev/null; do
    sleep 1 >/dev/null 2>&1
    printf . >&2
  done
}

# Uses KILL, because a newly forked shell still has this script's traps and may lose other signals.
stop_ticker() {
  [ -n "$ticker" ] || return 0
  kill -KILL "$ticker" 2>/dev/null || true
  wait "$ticker" 2>/dev/null || true
  ticker=
}
