#!/bin/sh
# Makes quoratectl a single executable that needs neither Node nor npm, for systems and processors like this one, and packs it with its licences.
# Usage: command-line.sh [DIRECTORY]. Prints the path of the archive.
set -eu
. "$(dirname "$0")/begin.sh"

# Bun is fetched for this alone: whoever runs or tests Quorate does without.
cp scripts/release/command-line/package.json scripts/release/command-line/package-lock.json "$work"
(cd "$work" && npm ci --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error >&2)
set -- "$work"/node_modules/@oven/*/bin/bun
if [ ! -x "$1" ]; then
  echo "command-line.sh: there is no Bun for this system and processor" >&2
  exit 1
fi
bun=$1

name=quoratectl-$suffix
bundle=$root/apps/ctl/dist/bundle
program=$work/$name/program
mkdir -p "$program"
cp scripts/release/command-line/entry.cjs scripts/release/command-line/compile.sh "$program"
cp "$bundle"/quoratectl-*.cjs "$program"
main=$(sed -n 's/^loadProgram("\.\/\([^"]*\)".*/\1/p' "$bundle/start.cjs")
echo "module.exports = require(\"./$main\");" >"$program/quoratectl.cjs"
sh "$program/compile.sh" "$bun" "$work/$name/quoratectl" >&2

cp LICENSE "$work/$name"
cp "$bundle/LICENSES.txt" "$work/$name/LICENSES-packages.txt"
cp scripts/release/command-line/LGPL-2.1.txt "$work/$name"
{
  cat <<END
quoratectl has Bun $("$bun" --version) in it, whose licences are below, and with it JavaScriptCore, which is under the LGPL (LGPL-2.1.txt).
You may put the program on a JavaScriptCore that you have changed: build Bun with it, as is said below, and run

    sh program/compile.sh /path/to/bun quoratectl

END
  sed '1,/^---$/d' "$work/node_modules/bun-types/docs/project/license.mdx"
} >"$work/$name/LICENSES-bun.txt"

"$work/$name/quoratectl" version >&2
tar -czf "$output/$name.tar.gz" --owner=0 --group=0 -C "$work" "$name"
echo "$output/$name.tar.gz"
