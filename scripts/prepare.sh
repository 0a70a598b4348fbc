#!/bin/sh
# Builds what the package ships: the bundles of apps/server and apps/ctl, and the site of apps/console. npm runs this before it packs, and when it
# installs from git: then this is a fresh clone.
set -eu
cd "$(dirname "$0")/.."
# pnpm runs this too, in the middle of scripts/setup.sh, which builds everything right after.
case ${npm_config_user_agent:-} in pnpm/*) exit 0 ;; esac
[ "${QUORATE_BUILT:-}" != true ] || exit 0 # set by tests that run in a built checkout
export TURBO_TELEMETRY_DISABLED=1 DO_NOT_TRACK=1
# What npm or npx was asked for is not meant for pnpm: `npx` would take the package of the outer one for its own, and wait for it.
unset npm_config_global npm_config_prefix npm_config_production npm_config_omit npm_config_package npm_config_call
pnpm="npx --yes pnpm@12.32.0"
# npm has already put the tools at the root into a fresh clone. pnpm puts its own in their place, and does not ask.
$pnpm install --frozen-lockfile --prefer-offline --reporter=append-only --config.confirm-modules-purge=false
$pnpm exec turbo run build stamp --filter=@quorate/server --filter=@quorate/ctl --filter=@quorate/console --output-logs=errors-only

# `npm install --global` of a git URL prepares this clone with an install that is global too, by mistake
# (https://github.com/npm/cli/issues/6984). That one has put a link to the clone, which npm deletes at the end, where the
# package belongs. Here the link makes room for a directory, into which npm then unpacks the package. What the package
# depends on comes after it and not at the same time, because one dependency is bundled (bundleDependencies in package.json).
package=${npm_config_global_prefix:-}/lib/node_modules/quorate
case $(pwd -P) in
  */_cacache/tmp/git-clone*)
    if [ -z "${_PACOTE_NO_PREPARE_:-}" ] && [ -L "$package" ] && [ "$(cd "$package" && pwd -P)" = "$(pwd -P)" ]; then
      rm "$package"
      mkdir "$package"
    fi
    ;;
esac
