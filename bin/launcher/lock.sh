# shellcheck shell=sh
# Lets one launcher at a time change the checkout, and leaves the files usable by its owner.

# Waits until no other bazaar is installing or building here. The kernel releases the lock if its holder dies.
lock() {
  mkdir -p "$state_dir"
  if command -v flock >/dev/null 2>&1; then
    exec 9>"$state_dir/lock"
    flock -n 9 || { echo "bazaar: another bazaar is installing or building; waiting for it" >&2 && flock 9; }
  else
    lock_with_symlink
  fi
}

unlock() {
  exec 9>&-
  [ "$(readlink "$state_dir/owner")" != "$$" ] || rm -f "$state_dir/owner"
}

# A lock for systems without flock, such as macOS: a symlink to the holder's PID, removed if that process is dead.
lock_with_symlink() {
  announced=
  link_failures=0
  max_link_failures=5
  until link_error=$(ln -s "$$" "$state_dir/owner" 2>&1); do
    # If there is no link, either its holder has just removed it, or it can't be created, as on a full disk.
    if ! owner=$(readlink "$state_dir/owner"); then
      link_failures=$((link_failures + 1))
      [ "$link_failures" -lt "$max_link_failures" ] || fail "can't lock $state_dir: $link_error"
      continue
    fi

    link_failures=0
    if ! is_process_alive "$owner"; then
      rm -f "$state_dir/owner"
      continue
    fi

    # After a crash, an unrelated process may have the holder's PID. Only the user can tell.
    [ -n "$announced" ] || echo "bazaar: waiting for process $owner to finish installing or building;" \
      "if it isn't bazaar, delete $state_dir/owner" >&2
    announced=1
    sleep 1
  done
}

# `kill -0` also fails for another user's live process, and only its message tells that from a dead one.
is_process_alive() {
  kill_error=$(export LC_ALL=C && kill -0 "$1" 2>&1) && return
  case $kill_error in
    *'not permitted'*) return 0 ;;
    *) return 1 ;;
  esac
}

# Gives files created by root to the checkout's owner, who otherwise couldn't run or build it.
restore_ownership() {
  is_root_in_user_checkout || return 0
  # shellcheck disable=SC2012 # The options of stat differ between Linux and macOS.
  checkout_owner=$(ls -nd -- "$root" | awk '{ print $3 ":" $4 }')
  find "$root" -xdev -user 0 -exec chown -h "$checkout_owner" {} +
}

# Whether root is running in a checkout that belongs to another user.
is_root_in_user_checkout() {
  [ "$(id -u)" = 0 ] && [ ! -O "$root" ]
}
