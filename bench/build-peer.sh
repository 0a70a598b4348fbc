#!/bin/sh
# sh bench/build-peer.sh VERSION DIRECTORY
#
# Builds that version of etcd, etcdctl and etcdutl (from 3.5 on) into the directory, from the modules that etcd publishes. Needs Go and `npm run setup`. Then: pnpm bench --peer DIRECTORY/etcd
set -eu
root=$(dirname "$0")/..
exec "$root/node_modules/node/bin/node" "$root/scripts/ci/build-etcd.ts" "$@"
