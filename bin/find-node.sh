# Read by the launchers beside this file, which have set `quorate_root` and `quorate_name`. Sets `quorate_node` to the Node that runs Quorate,
# and QUORATE_OUTLIVES_TERMINAL for the program that it runs. A variable with a plain name could overwrite one that the caller has exported.
quorate_node=$quorate_root/node_modules/node/bin/node # a checkout and the archive bring one
[ -x "$quorate_node" ] || quorate_node=$quorate_root/../node/bin/node # `npm install quorate node` puts one beside the package
if [ ! -x "$quorate_node" ]; then
  quorate_node=node
  # An older Node would end with "bad option" or, in the database, with a segmentation fault.
  case $(node --version 2>/dev/null) in
    v26.1[5-9].* | v26.[2-9][0-9].* | v2[7-9].* | v[3-9][0-9].*) ;;
    v*)
      echo "$quorate_name: this is Node $(node --version), and Quorate needs 26.15 or newer. Install one, or put one beside Quorate: npm install -g node@26" >&2
      exit 1
      ;;
    *)
      echo "$quorate_name: there is no node on the PATH, and Quorate needs Node 26.15 or newer" >&2
      exit 1
      ;;
  esac
fi
# Node makes signals work again that were switched off for it, as `nohup` does with SIGHUP (the lowest bit): the program has to be told.
quorate_ignored=
if [ -r /proc/self/status ]; then
  while read -r quorate_key quorate_ignored && [ "$quorate_key" != SigIgn: ]; do :; done </proc/self/status
fi
case $quorate_ignored in *[13579bdf]) export QUORATE_OUTLIVES_TERMINAL=true ;; esac
