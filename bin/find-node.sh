# Read by the launchers beside this file, which have set `root` and `name`. Sets `node` to the Node that runs Quorate,
# and QUORATE_OUTLIVES_TERMINAL for the program that it runs.
node=$root/node_modules/node/bin/node # a checkout and the archive bring one
[ -x "$node" ] || node=$root/../node/bin/node # `npm install quorate node` puts one beside the package
if [ ! -x "$node" ]; then
  node=node
  # An older Node would end with "bad option" or, in the database, with a segmentation fault.
  case $(node --version 2>/dev/null) in
    v26.1[5-9].* | v26.[2-9][0-9].* | v2[7-9].* | v[3-9][0-9].*) ;;
    v*)
      echo "$name: this is Node $(node --version), and Quorate needs 26.15 or newer. Install one, or put one beside Quorate: npm install -g node@26" >&2
      exit 1
      ;;
    *)
      echo "$name: there is no node on the PATH, and Quorate needs Node 26.15 or newer" >&2
      exit 1
      ;;
  esac
fi
# Node makes signals work again that were switched off for it, as `nohup` does with SIGHUP (the lowest bit): the program has to be told.
if [ -r /proc/self/status ]; then
  while read -r key value; do
    [ "$key" != SigIgn: ] || { case $value in *[13579bdf]) export QUORATE_OUTLIVES_TERMINAL=true ;; esac; break; }
  done </proc/self/status
fi
