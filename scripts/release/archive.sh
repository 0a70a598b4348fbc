#!/bin/sh
# Makes a single file for machines that have neither npm nor Node: unpack it, put its bin/ on the PATH. It fits machines like this one.
# Usage: archive.sh [DIRECTORY]. Prints the path of the archive.
set -eu
. "$(dirname "$0")/begin.sh"

name=quorate-$suffix
npm pack --ignore-scripts --silent --pack-destination "$work" >&2
tar -xzf "$work"/quorate-*.tgz -C "$work"
mv "$work/package" "$work/$name"
cd "$work/$name"
npm install --prefer-offline --omit=dev --ignore-scripts --no-package-lock --no-audit --no-fund --loglevel=error >&2
# The sources of SQLite are for machines that have to compile it, and nobody looks at the types.
rm -rf node_modules/better-sqlite3/deps node_modules/better-sqlite3/src node_modules/@types
find node_modules \( -name '*.map' -o -name '*.d.ts' \) -exec rm {} +
mkdir -p node_modules/node/bin
cp "$root/node_modules/node/bin/node" node_modules/node/bin/node
bin/quorate --version >&2
rm -rf node_modules/.cache # made by this first start
tar -czf "$output/$name.tar.gz" --owner=0 --group=0 -C "$work" "$name"
echo "$output/$name.tar.gz"
