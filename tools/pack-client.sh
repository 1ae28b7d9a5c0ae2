# shellcheck shell=sh
# The `pack:client` script. Writes bazaar-client-VERSION.tgz to the given directory, or else to the repository's root.
set -eu

bin/bazaar package

# The client has the shop's package name, so that imports are the same. npm would give both files the same name too.
file=$(cd packages/client/bundle && npm pack --silent)
target=${1-.}/bazaar-client-${file#bazaar-shop-}
mv "packages/client/bundle/$file" "$target"
echo "$target"
