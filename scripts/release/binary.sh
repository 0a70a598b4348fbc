#!/bin/sh
# Builds the single executable for systems and processors like this one, with its checksum, licences and SBOM.
# Usage: binary.sh [DIRECTORY], by default dist. Prints the path of the executable.
set -eu
[ $# -gt 0 ] || set -- "$(dirname "$0")/../../dist"
mkdir -p "$1"
set -- "$(cd "$1" && pwd)"
. "$(dirname "$0")/begin.sh"
node scripts/release/binary/build.ts "$output" "$work"
