#!/bin/sh
# Every package's `pretest`. Tests import other packages from their dist/, so build those first: output
# that is missing or stale would decide the result. Under turbo that has happened already.
[ -z "${TURBO_HASH:-}" ] || exit 0
export TURBO_TELEMETRY_DISABLED=1 DO_NOT_TRACK=1
# In a package's directory turbo builds that package and its dependencies. Suites under tests/ run the programs too.
case $(basename "$(dirname "$PWD")") in tests) cd ../.. ;; esac
exec turbo run build stamp --output-logs=errors-only
