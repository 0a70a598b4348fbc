# Runs before a guide's commands, in the same shell. Hidden `<!-- test: ... -->` commands may use `retry`, `printed`, `fails` and `skip`.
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

# skip REASON: ends the guide as a named skip.
skip() {
  echo "$*" >"$GUIDE_STATE/skipped"
  exit 0
}

guide_block() {
  guide_line=$1
  echo "$1" >"$GUIDE_STATE/block"
  exec >>"$GUIDE_STATE/output-$1" 2>&1
}

# Records the innermost line of the guide that is on the call stack.
guide_failed() {
  local depth
  for ((depth = 1; depth < ${#BASH_SOURCE[@]}; depth++)); do
    [ "${BASH_SOURCE[depth]}" = "$GUIDE_STATE/guide.sh" ] || continue
    echo "${BASH_LINENO[depth - 1]}" >"$GUIDE_STATE/failed"
    return
  done
}

set -eE
trap '[ "$BASHPID" != $$ ] || guide_failed' ERR
guide_block 0
