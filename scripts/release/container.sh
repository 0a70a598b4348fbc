#!/bin/sh
# Builds a container image from contrib/container/Dockerfile. Usage: container.sh [--root | --etcd] [TAG]. DOCKER names another program, such as podman.
# The default tags are quorate and quorate:VERSION, which the Helm chart asks for. --root builds quorate:VERSION-root, which runs as root, for kubeadm.
# --etcd builds quorate-etcd-VERSION:vAPI, which replaces etcd's image. Operators read its tag as etcd's version, so Quorate's is in the name.
# QUORATE_DIST names a directory that binary.sh has filled, to use that executable instead of building one.
set -eu
context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
[ -z "${QUORATE_DIST:-}" ] || cp "$QUORATE_DIST/quorate" "$QUORATE_DIST/LICENSES.txt" "$context"
cd "$(dirname "$0")/../.."
[ -n "${QUORATE_DIST:-}" ] || sh scripts/release/binary.sh "$context" >/dev/null
PATH=$PWD/node_modules/.bin:$PATH node --print 'require("node:tls").rootCertificates.join("\n")' >"$context/ca-certificates.crt"
# Users other than root run the image, whatever the builder's umask is.
chmod a+rX "$context"/*
version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' package.json)
api=$(sed -n 's/^export const serverVersion = "\(.*\)";$/\1/p' apps/server/src/config/usage.ts)
case ${1:-} in
  --root) set -- --build-arg RUN_AS=root --tag "${2:-quorate:$version-root}" ;;
  --etcd) set -- --target etcd --tag "${2:-quorate-etcd-$version:v$api}" ;;
  "") set -- --tag quorate --tag "quorate:$version" ;;
  *) set -- --tag "$1" ;;
esac
"${DOCKER:-docker}" build "$@" --file contrib/container/Dockerfile "$context"
