#!/bin/sh
# Builds a container image from contrib/container/Dockerfile. Usage: container.sh [TAG]. DOCKER names another program, such as podman.
# QUORATE_DIST names a directory that binary.sh has filled, to use that executable instead of building one.
set -eu
context=${QUORATE_DIST:+$(cd "$QUORATE_DIST" && pwd)}
cd "$(dirname "$0")/../.."
if [ -z "$context" ]; then
  context=$(mktemp -d)
  trap 'rm -rf "$context"' EXIT
  sh scripts/release/binary.sh "$context" >/dev/null
fi
"${DOCKER:-docker}" build --tag "${1:-quorate}" --file contrib/container/Dockerfile "$context"
