#!/bin/sh
# Checks one package, also in a fresh clone: builds its dependencies, lints, type-checks and tests it.
# Usage: npm run verify -- NAME [arguments of Vitest, such as --coverage or part of a file name]
set -eu
cd "$(dirname "$0")/.."
export TURBO_TELEMETRY_DISABLED=1 DO_NOT_TRACK=1
name=${1:-}
name=${name#@quorate/}
directory=
for candidate in "$name" "packages/$name" "apps/$name" "tests/${name#tests-}"; do
  [ -z "$name" ] || [ ! -f "$candidate/package.json" ] || directory=${directory:-$candidate}
done
if [ -z "$directory" ]; then
  echo "usage: npm run verify -- NAME [--coverage], where NAME is one of:" $(ls packages) $(ls apps) >&2
  exit 2
fi
shift
pnpm="npx --yes pnpm@12.21.0"
$pnpm install --frozen-lockfile --prefer-offline --reporter=append-only
$pnpm exec biome check "$directory"
$pnpm exec node scripts/tidy/main.mjs
$pnpm exec turbo run build check --filter="./$directory" --output-logs=errors-only
$pnpm --dir "$directory" run --if-present test "$@"
