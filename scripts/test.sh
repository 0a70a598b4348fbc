#!/bin/sh
# Sets up, builds and runs every test that needs nothing but Node: house rules, types, and each package's tests.
set -eu
cd "$(dirname "$0")/.."
export TURBO_TELEMETRY_DISABLED=1 DO_NOT_TRACK=1
sh scripts/setup.sh
status=0 # a failing step does not hide what the next ones say
pnpm="npx --yes pnpm@12.21.0"
for step in test:scripts tidy unused; do
  $pnpm run "$step" || status=1
done
# The recorded cases take as long as all the rest. They run beside it, and come first for the processors: some have deadlines.
$pnpm run --no-bail --reporter=append-only "/^test:(recorded|others)$/" || status=1
exit "$status"
