#!/bin/sh
# Builds this commit in another directory, without a build cache, and compares the files with those in dist.
set -eu
other=$(mktemp -d)
trap 'rm -rf "$other"' EXIT
git clone --quiet . "$other"
unset TURBO_CACHE_DIR
sh "$other/scripts/release/binary.sh"
for file in quorate quorate.cdx.json LICENSES.txt; do cmp "dist/$file" "$other/dist/$file"; done
