#!/bin/sh
# Sets up, builds and runs the checks that need nothing but Node, and ends with a count.
# Without an argument: house rules, types and the quick tests. With "heavy": the heavy ones too. With "long": the tests that those leave out.
# With "checks": all of "heavy" but the packages' tests.
set -eu
cd "$(dirname "$0")/.."
export TURBO_TELEMETRY_DISABLED=1 DO_NOT_TRACK=1 QUORATE_TESTS="${1:-quick}"
export QUORATE_HEAVY=skip
[ "$QUORATE_TESTS" != heavy ] || QUORATE_TESTS=quick QUORATE_HEAVY=run
steps="test:scripts tidy unused check:scripts docs:check check"
case $QUORATE_TESTS in
  checks) QUORATE_HEAVY=run ;;
  quick) steps="$steps test:packages" ;;
  long) steps="test:packages" ;;
  *) echo "usage: npm test [-- heavy | checks], or npm run test:long" >&2; exit 2 ;;
esac
sh scripts/setup.sh
log=$(mktemp)
trap 'rm -f "$log"' EXIT
export PATH="$PWD/node_modules/.bin:$PATH"
# The build has type-checked the source of every other package. The heavy run checks their tests too.
unbuilt="--filter=@quorate/console --filter=@quorate/tests-console --filter=@quorate/tests-system --filter=@quorate/bench"
# A failing step does not hide what the next ones say.
for step in $steps; do
  echo "=== $step"
  [ "$step $QUORATE_HEAVY" != "check skip" ] || step="check $unbuilt"
  node scripts/testing/run-step.mjs pnpm run $step || echo "FAILED: pnpm run $step"
done 2>&1 | tee "$log"
set -- $(node scripts/ci/count-results.mjs "$log")
# A step such as the linter fails without counting any test.
failed=$(grep -c '^FAILED: pnpm run ' "$log" || true)
[ "$2" -le "$failed" ] || failed=$2
[ "$failed" -eq 0 ] || node scripts/ci/quote-failures.mjs "$log"
[ "$QUORATE_TESTS" = long ] || printf '\nThe long suites were not run: npm run test:long\n'
[ "$QUORATE_TESTS $QUORATE_HEAVY" != "quick skip" ] || echo "Nor were the heavy ones: npm test -- heavy"
echo "total: $1 passed, $failed failed, $3 skipped"
[ "$failed" -eq 0 ]
