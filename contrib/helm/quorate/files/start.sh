#!/bin/sh
# Starts the member of this pod with --join, unless it is to create the cluster.
set -eu

wal=${ETCD_WAL_DIR:-$ETCD_DATA_DIR/member/wal}
# Exists once this pod has set out to join. From then on it creates no cluster, whichever pods are down.
joiner=$ETCD_DATA_DIR.joiner

log() { echo "start.sh: $*" >&2; }

# Every start of the member creates the lock file.
is_half_restored() { [ -e "$ETCD_DATA_DIR/restore.part" ] && [ ! -e "$ETCD_DATA_DIR/member/lock" ]; }

has_log() {
  set -- "$wal"/*.wal
  [ -e "$1" ] && ! is_half_restored
}

# A login needs a quorum and the right password, and the checks below must work without either.
anonymous_ctl() { env -u ETCDCTL_USER -u ETCDCTL_PASSWORD quoratectl "$@"; }

finds_cluster() {
  others=$(echo "$CLUSTER_CLIENT_URLS" | tr , '\n' | grep -vxF "$ETCD_ADVERTISE_CLIENT_URLS" | paste -sd, -)
  [ -n "$others" ] || return 1
  output=$(ETCDCTL_ENDPOINTS=$others anonymous_ctl member list --consistency=s 2>&1) && return 0
  # A refusal also comes from a cluster.
  case $output in *"user name is empty"* | *"permission denied"*) return 0 ;; esac
  echo "$output" >&2
  return 1
}

may_create_cluster() {
  [ "$CLUSTER_MAY_BOOTSTRAP" = true ] && [ ! -e "$joiner" ] || return 1
  # A database without its log shows that there has been a cluster.
  is_half_restored || [ ! -e "$ETCD_DATA_DIR/member/snap/db" ] || return 1
  ! finds_cluster || return 1
  is_restore || return 0
  # All pods need the same start revision, and it changes once the restored cluster writes to the archive.
  # A pod that has read the changed one therefore finds that cluster now, and joins it.
  listing=$(archive list -w json) || exit 1
  start=$(echo "$listing" | sed -n 's/.*"restartRevision":\([0-9]*\).*/\1/p')
  ! finds_cluster
}

is_restore() { [ "$CLUSTER_RESTORE_REVISION${CLUSTER_RESTORE_TIME:-}${CLUSTER_RESTORE_TIMELINE:-}" != 0 ]; }

archive() {
  [ -z "${ETCD_BACKUP_KEY_FILE:-}" ] || set -- "$@" --key-file="$ETCD_BACKUP_KEY_FILE"
  [ -z "${ETCD_BACKUP_S3_ENDPOINT:-}" ] || set -- "$@" --s3-endpoint="$ETCD_BACKUP_S3_ENDPOINT"
  [ -z "${ETCD_BACKUP_S3_REGION:-}" ] || set -- "$@" --s3-region="$ETCD_BACKUP_S3_REGION"
  [ -z "${ETCD_BACKUP_S3_ADDRESSING:-}" ] || set -- "$@" --s3-addressing="$ETCD_BACKUP_S3_ADDRESSING"
  quorateutl backup "$@" "$ETCD_BACKUP_URL"
}

create_cluster() {
  is_restore || return 0
  set --
  [ "$CLUSTER_RESTORE_REVISION" = 0 ] || set -- "$@" --to-revision="$CLUSTER_RESTORE_REVISION"
  [ -z "${CLUSTER_RESTORE_TIME:-}" ] || set -- "$@" --to-time="$CLUSTER_RESTORE_TIME"
  [ -z "${CLUSTER_RESTORE_TIMELINE:-}" ] || set -- "$@" --timeline="$CLUSTER_RESTORE_TIMELINE"
  [ -z "${ETCD_WAL_DIR:-}" ] || set -- "$@" --wal-dir="$ETCD_WAL_DIR"
  archive restore "$@" --start-revision="$start" \
    --data-dir="$ETCD_DATA_DIR" --name="$ETCD_NAME" --initial-advertise-peer-urls="$ETCD_INITIAL_ADVERTISE_PEER_URLS" \
    --initial-cluster="$ETCD_INITIAL_CLUSTER" --initial-cluster-token="$ETCD_INITIAL_CLUSTER_TOKEN"
}

prepare_join() {
  # An older member would ignore the variable, and start without data under its old ID.
  quorate --help 2>/dev/null | grep -q -e --join || { log "joining needs an image of version 0.2.0 or later"; exit 1; }
  touch "$joiner"
  sync "$joiner" "$(dirname "$joiner")"
  if is_half_restored; then rm -rf "$ETCD_DATA_DIR/member" "$wal"/*.wal "$ETCD_DATA_DIR/restore.part"; fi
  log "this pod has no log and joins the other pods; a new cluster needs empty volumes and the value bootstrap=true"
}

check_root_password() {
  case ${ETCDCTL_PASSWORD:-} in
    '' | [[:space:]]* | *[[:space:]] | *[[:cntrl:]]*)
      log "the password in auth.rootSecret is empty, has a line break, or begins or ends with a space; create the Secret with --from-literal"
      exit 1
      ;;
  esac
}

# Answers both prompts, which keeps the password out of the process list.
type_password() { printf '%s\n' "$ETCDCTL_PASSWORD" "$ETCDCTL_PASSWORD" | anonymous_ctl "$@"; }

# All pods may do this at once. It changes nothing in a cluster that has authentication.
enable_auth() {
  status=$(anonymous_ctl auth status) || return 1
  case $status in *"Authentication Status: true"*) return 0 ;; esac
  type_password user add root || type_password user passwd root || return 1
  anonymous_ctl role add root || :
  anonymous_ctl user grant-role root root && anonymous_ctl auth enable
}

# Runs beside the member until it succeeds. ready.sh waits for the marker.
keep_enabling_auth() {
  until output=$(enable_auth 2>&1); do
    log "waiting to enable authentication: $(echo "$output" | tail -n 1)"
    sleep 2
    kill -0 "$member" 2>/dev/null || return 0
  done
  touch "$CLUSTER_AUTH_MARKER"
  log "authentication is enabled"
}

trap 'exit 143' TERM

if [ -n "${CLUSTER_AUTH_MARKER:-}" ]; then
  check_root_password
  rm -f "$CLUSTER_AUTH_MARKER"
fi

# The script of chart 0.1.0 promoted the learner itself. The member takes that over.
if [ -e "$ETCD_DATA_DIR.joining" ]; then
  touch "$joiner"
  if has_log; then mv "$ETCD_DATA_DIR.joining" "$ETCD_DATA_DIR/member/joining"; else rm "$ETCD_DATA_DIR.joining"; fi
fi

if has_log; then
  # For a log that turns out to be corrupt, and a join that was interrupted.
  export ETCD_JOIN="$CLUSTER_CLIENT_URLS"
elif may_create_cluster; then
  create_cluster
else
  prepare_join
  export ETCD_JOIN="${CLUSTER_CLIENT_URLS:?}"
fi

# A member ends with status 0 only when it has been removed; a signal gives 143. The chart's quorum check reads the message.
quorate &
member=$!
[ -z "${CLUSTER_AUTH_MARKER:-}" ] || keep_enabling_auth &
trap 'kill -TERM $member; wait $member || :; exit 0' TERM
wait $member
message=${TERMINATION_LOG:-/dev/termination-log}
[ ! -w "$message" ] || printf 'removed from the cluster' >"$message"
