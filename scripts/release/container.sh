#!/bin/sh
# Builds a container image from contrib/container/Dockerfile. Usage: container.sh [--root] [TAG]. DOCKER names another program, such as podman.
# The default tags are quorate and quorate:VERSION, which the Helm chart asks for. --root builds quorate:VERSION-root, which runs as root, for kubeadm.
# QUORATE_DIST names a directory that binary.sh has filled, to use that executable instead of building one.
set -eu
context=${QUORATE_DIST:+$(cd "$QUORATE_DIST" && pwd)}
cd "$(dirname "$0")/../.."
version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' package.json)
if [ "${1:-}" = --root ]; then
  set -- --build-arg RUN_AS=root --tag "${2:-quorate:$version-root}"
elif [ -n "${1:-}" ]; then
  set -- --tag "$1"
else
  set -- --tag quorate --tag "quorate:$version"
fi
if [ -z "$context" ]; then
  context=$(mktemp -d)
  trap 'rm -rf "$context"' EXIT
  sh scripts/release/binary.sh "$context" >/dev/null
fi
"${DOCKER:-docker}" build "$@" --file contrib/container/Dockerfile "$context"
