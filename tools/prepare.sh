# shellcheck shell=sh
# The `prepare` script. To install from a Git URL, npm runs this instead of `prepack`, so it must build the package.
set -eu

# pnpm builds the package with `prepack`, and so do `npm pack` and `npm publish`. A link needs no package.
case ${npm_execpath-} in *npm-cli.js) ;; *) exit 0 ;; esac
case ${npm_command-} in pack | publish | link) exit 0 ;; esac

# If npm's project is another directory, that project is installing this one.
[ "${npm_config_local_prefix-}" = "$(pwd -P)" ] || exec bin/bazaar package

# For a Git URL, npm and pnpm 10 first run `npm install` in a temporary clone. npm sets this variable there, and pnpm
# sets its own user agent. Any other `npm install` is a mistake.
[ -z "${_PACOTE_NO_PREPARE_-}" ] || exit 0
case ${npm_config_user_agent-} in
  npm/*) echo 'This project installs with pnpm. Run ./bin/bazaar install, or pnpm install.' >&2 && exit 1 ;;
esac
