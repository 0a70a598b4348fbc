#!/bin/sh
# Starts the member of this pod. A pod without data first finds out whether to join a cluster or to create one.
set -eu

self=$ETCD_INITIAL_ADVERTISE_PEER_URLS
wal=${ETCD_WAL_DIR:-$ETCD_DATA_DIR/member/wal}
# Exists from before this member is added to a cluster until it votes and has caught up.
joining=$ETCD_DATA_DIR.joining

log() { echo "start.sh: $*" >&2; }

# Fails on an empty volume, and on what a start or restore leaves when it is killed before the member has a log.
has_data() {
  # Every start of the member creates the lock file.
  if [ -e "$ETCD_DATA_DIR/restore.part" ] && [ ! -e "$ETCD_DATA_DIR/member/lock" ]; then return 1; fi
  for file in "$wal"/*.wal; do
    if [ -e "$file" ]; then return 0; fi
  done
  # A database without its log may be the last copy. The member refuses it and says what to do.
  [ -e "$ETCD_DATA_DIR/member/snap/db" ] && [ ! -e "$joining" ]
}

# Runs quoratectl against the other pods.
ctl() (
  others=$(echo "$CLUSTER_CLIENT_URLS" | tr , '\n' | grep -vxF "$ETCD_ADVERTISE_CLIENT_URLS" | paste -sd, -)
  [ -n "$others" ] || exit 1
  ETCDCTL_ENDPOINTS=$others quoratectl "$@"
)

# Prints a column of this pod's line in the member list: 1 is the ID, 5 the client URLs, 6 whether it is a learner.
own() { echo "$members" | awk -F', ' -v url="$self" -v column="$1" '$4 == url { print $column }'; }

# Succeeds when the member list has this pod as a member that has never run.
claim_membership() {
  touch "$joining" && sync "$joining" "$(dirname "$joining")" || return 1
  if [ -n "$(own 5)" ]; then
    log "member $(own 1) has lost its data and is replaced"
    ctl member remove "$(own 1)" >&2 || return 1
  elif [ -n "$(own 1)" ]; then
    return 0
  fi
  ctl member add "$ETCD_NAME" --learner --peer-urls="$self" >/dev/null && members=$(ctl member list)
}

join_cluster() {
  rm -rf "$ETCD_DATA_DIR/member" "$wal"/*.wal
  rm -rf "$ETCD_DATA_DIR/restore.part"
  # A member that has not started has no name in the list. The others are matched by URL, so their IDs serve as names.
  ETCD_INITIAL_CLUSTER=$(echo "$members" |
    awk -F', ' -v url="$self" -v name="$ETCD_NAME" '{ print ($4 == url ? name : $1) "=" $4 }' | paste -sd, -)
  export ETCD_INITIAL_CLUSTER
}

create_cluster() {
  set --
  [ "$CLUSTER_RESTORE_REVISION" = 0 ] || set -- "$@" --to-revision="$CLUSTER_RESTORE_REVISION"
  [ -z "${CLUSTER_RESTORE_TIME:-}" ] || set -- "$@" --to-time="$CLUSTER_RESTORE_TIME"
  [ -z "${CLUSTER_RESTORE_TIMELINE:-}" ] || set -- "$@" --timeline="$CLUSTER_RESTORE_TIMELINE"
  [ $# -gt 0 ] || return 0
  [ -z "${ETCD_BACKUP_KEY_FILE:-}" ] || set -- "$@" --key-file="$ETCD_BACKUP_KEY_FILE"
  [ -z "${ETCD_BACKUP_S3_ENDPOINT:-}" ] || set -- "$@" --s3-endpoint="$ETCD_BACKUP_S3_ENDPOINT"
  [ -z "${ETCD_BACKUP_S3_REGION:-}" ] || set -- "$@" --s3-region="$ETCD_BACKUP_S3_REGION"
  [ -z "${ETCD_BACKUP_S3_ADDRESSING:-}" ] || set -- "$@" --s3-addressing="$ETCD_BACKUP_S3_ADDRESSING"
  [ -z "${ETCD_WAL_DIR:-}" ] || set -- "$@" --wal-dir="$ETCD_WAL_DIR"
  quorateutl backup restore "$ETCD_BACKUP_URL" "$@" --bump-revision=1000000000 --mark-compacted \
    --data-dir="$ETCD_DATA_DIR" --name="$ETCD_NAME" --initial-advertise-peer-urls="$self" \
    --initial-cluster="$ETCD_INITIAL_CLUSTER" --initial-cluster-token="$ETCD_INITIAL_CLUSTER_TOKEN"
}

# The startup probe bounds this loop.
prepare() {
  found=false
  while :; do
    if members=$(ctl member list --consistency=s); then
      found=true
      # Only a current list may decide that this pod has never run.
      if members=$(ctl member list) && claim_membership; then
        join_cluster
        return
      fi
      log "waiting for the cluster to accept this member"
    elif [ -e "$joining" ]; then
      log "waiting for the cluster that this pod has begun to join"
    elif [ "$found" = false ] && [ "$CLUSTER_MAY_BOOTSTRAP" = true ]; then
      create_cluster
      return
    else
      log "this pod has no data and reaches no cluster; to create a new one, set the value bootstrap=true"
    fi
    sleep 2
  done
}

promote() {
  until members=$(ctl member list) && { [ "$(own 6)" = false ] || ctl member promote "$(own 1)" >&2; }; do sleep 2; done
  until ETCDCTL_ENDPOINTS=$ETCD_ADVERTISE_CLIENT_URLS quoratectl endpoint health >/dev/null 2>&1; do sleep 2; done
  rm "$joining"
}

trap 'exit 143' TERM
has_data || prepare
if [ -e "$joining" ]; then
  # Also after a restart: a log that is still empty does not show that its member joins.
  export ETCD_INITIAL_CLUSTER_STATE=existing
  promote &
fi

# A member ends with status 0 only when it has been removed; a signal gives 143. The chart's quorum check reads the message.
quorate &
member=$!
trap 'kill -TERM $member; wait $member || :; exit 0' TERM
wait $member
message=${TERMINATION_LOG:-/dev/termination-log}
[ ! -w "$message" ] || printf 'removed from the cluster' >"$message"
