#!/bin/sh
# Starts the member of this pod. A pod without data first finds out whether to join a cluster or to create one.
set -eu

self=$ETCD_INITIAL_ADVERTISE_PEER_URLS
# Exists from before this member is added as a learner until it is promoted.
joining=$ETCD_DATA_DIR.joining

log() { echo "start.sh: $*" >&2; }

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
  if [ -n "$(own 5)" ]; then
    log "member $(own 1) has lost its data and is replaced"
    ctl member remove "$(own 1)" >&2 || return 1
  elif [ -n "$(own 1)" ]; then
    return 0
  fi
  : >"$joining"
  ctl member add "$ETCD_NAME" --learner --peer-urls="$self" >/dev/null && members=$(ctl member list)
}

join_cluster() {
  # A member that has not started has no name in the list. Its name is the first label of its host.
  ETCD_INITIAL_CLUSTER=$(echo "$members" | awk -F', ' '{ split($4, url, "[/.]"); print url[3] "=" $4 }' | paste -sd, -)
  export ETCD_INITIAL_CLUSTER ETCD_INITIAL_CLUSTER_STATE=existing
}

create_cluster() {
  [ "$CLUSTER_RESTORE_REVISION" != 0 ] || return 0
  quorateutl backup restore "$ETCD_BACKUP_URL" --to-revision="$CLUSTER_RESTORE_REVISION" \
    --bump-revision=1000000000 --mark-compacted --key-file="${ETCD_BACKUP_KEY_FILE:-}" \
    --s3-endpoint="${ETCD_BACKUP_S3_ENDPOINT:-}" --s3-region="${ETCD_BACKUP_S3_REGION:-}" \
    --s3-addressing="${ETCD_BACKUP_S3_ADDRESSING:-auto}" \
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
  rm "$joining"
}

trap 'exit 143' TERM
[ -d "$ETCD_DATA_DIR/member" ] || prepare
if [ -e "$joining" ]; then promote & fi
exec quorate
