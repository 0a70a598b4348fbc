# Runs before a guide's commands, in the same shell. Hidden `<!-- test: ... -->` commands may use the functions that do not begin with `guide_`.
# REPOSITORY is the checkout. GUIDE_STATE is a directory for the runner's files, outside the guide's working directory.

# retry COMMAND...: repeats the command until it succeeds, for up to 90 seconds.
retry() {
  local deadline=$((SECONDS + 90))
  until "$@" >"$GUIDE_STATE/retry" 2>&1; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      cat "$GUIDE_STATE/retry"
      return 1
    fi
    sleep 0.1
  done
}

# printed PATTERN: the output since the start of the last block matches the extended regular expression.
printed() { grep -Eq -- "$1" "$GUIDE_STATE/output-$guide_line"; }

# fails COMMAND...: the command must fail. `! COMMAND` would not stop `bash -e`.
fails() { if "$@"; then return 1; fi; }

# listing GUIDE LANGUAGE: prints the guide's code in that language, which its reader would save as a file.
listing() { awk -v fence='```'"$2" '/^```/ { inside = $0 == fence; next } inside' "$REPOSITORY/docs/$1.md"; }

# section GUIDE HEADING: prints the `sh` blocks between that heading and the next, and fails if there are none.
section() {
  awk -v heading="$2" '
    /^```/ { fenced = !fenced; inside = chosen && $0 == "```sh"; next }
    !fenced && sub(/^#+ /, "") { chosen = $0 == heading }
    inside { print; found = 1 }
    END { exit !found }' "$REPOSITORY/docs/$1.md"
}

# run_section GUIDE HEADING: runs the commands of a section that the reader is told to follow.
run_section() {
  local commands
  commands=$(section "$@")
  eval "$commands"
}

# current_revision: prints the cluster's revision.
current_revision() { quoratectl get any -w fields | awk '/^"Revision"/ { print $3 }'; }

# skip REASON: ends the guide as a named skip.
skip() {
  echo "$*" >"$GUIDE_STATE/skipped"
  exit 0
}

# needs PROGRAM...: skips the guide unless all are installed.
needs() {
  local program
  for program; do command -v "$program" || skip "needs $program"; done
}

# long_timeouts: quoratectl tolerates a loaded machine, without retries.
long_timeouts() {
  quoratectl() { command quoratectl --dial-timeout=60s --command-timeout=60s "$@"; }
}

# in_checkout: the working directory gets the checkout's bin/ and contrib/, and clients and members tolerate a loaded machine.
in_checkout() {
  ln -s "$REPOSITORY/bin" "$REPOSITORY/contrib" .
  quoratectl() { guide_patiently quoratectl "$@"; }
  etcdctl() { guide_patiently etcdctl "$@"; }
  export -f quoratectl guide_patiently
  export ETCD_HEARTBEAT_INTERVAL=250 ETCD_ELECTION_TIMEOUT=2500
}

# three_hosts: the reader's machine, in a clone, and the empty hosts of docs/deploy.md.
three_hosts() {
  needs openssl curl setpriv
  in_checkout
  export HOME=$PWD AWS_EC2_METADATA_DISABLED=true
  . "$REPOSITORY/scripts/guides/hosts.sh"
  . "$REPOSITORY/scripts/guides/deployment.sh"
}

# deployed_cluster: runs all commands of docs/deploy.md, which leave the shell ready for the following pages.
deployed_cluster() {
  three_hosts
  eval "$(listing deploy sh)"
}

# install_host NAME: runs the loop with which docs/deploy.md installs the hosts, for one of them.
install_host() { eval "$(section deploy Install | sed "s/^for m in m1 m2 m3/for m in $1/")"; }

# Runs a client with long timeouts, and again if an election or a stalled member interrupts the request.
guide_patiently() {
  local attempt status errors=$GUIDE_STATE/errors-$BASHPID
  for attempt in 1 2 3 4 5; do
    status=0
    command "$1" --dial-timeout=60s --command-timeout=60s "${@:2}" 2>"$errors" || status=$?
    cat "$errors" >&2
    [ "$status" != 0 ] && grep -Eq 'request timed out|leader changed|no leader|connection.* (lost|closed)' "$errors" || break
  done
  return "$status"
}

guide_block() {
  guide_line=$1
  echo "$1" >"$GUIDE_STATE/block"
  pwd >"$GUIDE_STATE/directory"
  exec >>"$GUIDE_STATE/output-$1" 2>&1
}

# Records the innermost line of the guide that is on the call stack.
guide_failed() {
  local depth
  pwd >"$GUIDE_STATE/directory"
  for ((depth = 1; depth < ${#BASH_SOURCE[@]}; depth++)); do
    [ "${BASH_SOURCE[depth]}" = "$GUIDE_STATE/guide.sh" ] || continue
    echo "${BASH_LINENO[depth - 1]}" >"$GUIDE_STATE/failed"
    return
  done
}

set -eE
trap '[ "$BASHPID" != $$ ] || guide_failed' ERR
guide_block 0
