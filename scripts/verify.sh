#!/bin/sh
# Checks one package as `npm test` would, also in a fresh clone. It leaves out only the tests of other packages and of the scripts.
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

failed=
# Usage: check LABEL [arguments of pnpm]. A failure does not stop the other checks.
check() {
  label=$1
  shift
  echo "== $label"
  $pnpm "$@" || failed="$failed
  $label: pnpm $*"
}

check tests --dir "$directory" run --if-present test "$@"
check lint exec biome check "$directory"
check rules exec node scripts/tidy/main.mjs
check exports run check:exports
# The remaining checks use built packages, and a change can break any of them.
before=$failed
check build run build
if [ "$failed" = "$before" ]; then
  for step in unused docs:check check:scripts; do check "$step" run "$step"; done
  # The leading dots add the package's dependents, whose types break when its interface changes.
  check types exec turbo run check --filter="...{./$directory}" --continue=always --output-logs=errors-only
  check released exec turbo run test --filter=@quorate/tests-released --output-logs=errors-only
else
  failed="$failed
  (the checks that need the build did not run)"
fi
if [ -n "$failed" ]; then
  echo "FAILED checks of $directory:$failed" >&2
  exit 1
fi
echo "all checks of $directory passed"
