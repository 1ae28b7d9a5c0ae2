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
  until ln -s "$$" "$state_dir/owner" 2>/dev/null; do
    owner=$(readlink "$state_dir/owner" || echo)
    if [ -n "$owner" ] && ! kill -0 "$owner" 2>/dev/null; then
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
