# Read by the scripts beside this file, with their arguments. Builds the project and goes to its root. Sets `root`, `output` (the directory that
# was given), `work`, which is removed at the end, and `suffix` for names of archives.
cd "$(dirname "$0")/../.."
root=$PWD
output=$(cd "${1:-.}" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
[ "${QUORATE_BUILT:-}" = true ] || sh scripts/setup.sh >&2 # tests have done that
PATH=$root/node_modules/node/bin:$PATH # native packages are chosen for the Node that runs npm
suffix=$(node -p 'const { version } = require("./package.json"); `${version}-${process.platform}-${process.arch}`')
