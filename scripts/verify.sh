#!/bin/sh
# Checks one package, or one folder of a package, by itself, also in a fresh clone. `.ci/run --since` checks what depends on it.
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
# The part that is linted.
sources=$directory
folder=
if [ -z "$directory" ]; then
  path=${name#apps/}
  path=${path#packages/}
  folder=${path#*/}
  folder=${folder#src/}
  folder=${folder%/}
  for candidate in "packages/${path%%/*}" "apps/${path%%/*}"; do
    if [ -n "$folder" ] && [ -d "$candidate/src/$folder" ]; then directory=$candidate sources=$candidate/src/$folder; fi
  done
fi
if [ -z "$directory" ]; then
  echo "usage: npm run verify -- NAME [--coverage], where NAME is one of:" $(ls packages) $(ls apps) >&2
  echo "or a folder of one, such as core/lease or server/config" >&2
  exit 2
fi
shift
# npm has put node_modules/.bin on the path, where this installs pnpm.
npx --yes pnpm@12.32.0 install --frozen-lockfile --prefer-offline --reporter=append-only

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
quick=
[ $# -gt 0 ] || { export QUORATE_TESTS=quick; quick=yes; set -- --maxWorkers=150%; }
files=
if [ -n "$folder" ]; then
  files=$(node scripts/testing/folder-tests.mjs "$directory" "$folder")
  [ -n "$files" ] || { echo "no test file is in, is named after or imports from $folder; verify its parent" >&2; exit 2; }
fi
# shellcheck disable=SC2086
check tests --dir "$directory" run --if-present test $files "$@"
check types exec turbo run check --filter="./$directory" --output-logs=errors-only
check lint exec biome check "$sources" $(for file in $files; do echo "$directory/$file"; done)
check rules exec node scripts/tidy/main.mjs
echo "== omitted"
# shellcheck disable=SC2086
[ -z "$quick" ] || node scripts/testing/omitted-tests.mjs "$directory" $files
[ -z "$quick" ] || echo "To run all of its test files in full: npm run verify -- $name --run"
echo "To list the other tests and the suites that depend on your change: .ci/run --since main --list"
if [ -n "$failed" ]; then
  echo "FAILED checks of $sources:$failed" >&2
  exit 1
fi
echo "all checks of $sources passed"
