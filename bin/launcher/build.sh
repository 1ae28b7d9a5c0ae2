# shellcheck shell=sh
# Builds the bundles if the source has changed.

# `dev` has bundles of its own, `setup` only installs, and `test` asks for a build if the selected tests need one.
needs_build() {
  case $command in dev | setup | test) return 1 ;; esac
  ! is_built
}

# Whether the build is newer than every source file. Deleting a file counts too, because it updates its directory.
is_built() {
  [ -f "$state_dir/built" ] || return 1
  [ -f "$main" ] || return 1
  for app in "$root"/apps/*; do
    [ ! -d "$app/src" ] || [ -f "$app/dist/bundle.js" ] || return 1
  done
  [ -z "$(find "$root"/apps/*/src "$root"/packages/*/src "$root"/apps/*/package.json "$root"/packages/*/package.json \
    "$root"/apps/*/tsconfig.json "$root"/packages/*/tsconfig.json "$root/package.json" "$root"/tsconfig*.json \
    "$root"/bin/*.js "$root/tools/build" -newer "$state_dir/built" 2>/dev/null | head -n 1)" ]
}

build() {
  log=$state_dir/build.log
  # This file's timestamp marks the start of the build, so a source file edited during the build counts as newer.
  : >"$state_dir/building"
  # The compile cache may contain another user's files. Leaving them is harmless.
  rm -rf "$state_dir/compiled" 2>/dev/null || true

  if [ "$command" = upgrade ] && is_shop_running; then
    # `bazaar upgrade` swaps in the new bundles itself, and then renames `building` to `built`.
    run_step "building" "$node" "$root/bin/bundle.js" --beside
  else
    run_step "building" "$node" "$root/bin/bundle.js"
    mv "$state_dir/building" "$state_dir/built"
  fi
}

# Whether a running shop uses the code in this directory. Some systems have no /proc, and others have no ps.
is_shop_running() {
  case $({ cat /proc/[0-9]*/cmdline | tr '\0' '\n'; ps -axww -o args=; } 2>/dev/null) in
    *"$root/apps/order/dist/bundle.js"*) ;;
    *) return 1 ;;
  esac
}
