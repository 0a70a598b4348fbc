#!/bin/sh
# Checks one package by itself, also in a fresh clone. `.ci/run --since` checks what depends on it.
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
# npm has put node_modules/.bin on the path, where this installs pnpm.
npx --yes pnpm@12.21.0 install --frozen-lockfile --prefer-offline --reporter=append-only

failed=
# Usage: check LABEL [arguments of pnpm]. A failure does not stop the other checks.
check() {
  label=$1
  shift
  echo "== $label"
  pnpm "$@" || failed="$failed
  $label: pnpm $*"
}

# Without arguments, the tests run as under `npm test -- heavy`. Many of them wait, so there are more workers than cores.
[ $# -gt 0 ] || { export QUORATE_TESTS=quick; set -- --maxWorkers=150%; }
check tests --dir "$directory" run --if-present test "$@"
check types exec turbo run check --filter="./$directory" --output-logs=errors-only
check lint exec biome check "$directory"
check rules exec node scripts/tidy/main.mjs
check exports run check:exports
if [ -n "$failed" ]; then
  echo "FAILED checks of $directory:$failed" >&2
  exit 1
fi
echo "all checks of $directory passed"
