# For docs/backup.md: what must hold after each kind of restore.

# replace_host NAME: the host loses its data directory and its settings, and is installed again from its folder.
replace_host() {
  ssh "$1" 'rm -r /var/lib/quorate /etc/quorate && sed -i /^quorate:/d /etc/passwd /etc/group'
  install_host "$1"
}

# All three members vote, and the last one has the restored value.
check_rejoined() {
  printed '^hello$'
  [ "$(quoratectl member list | grep -c ', started, .*false$')" = 3 ]
  ETCDCTL_ENDPOINTS=https://m3:2379 quoratectl get greeting | grep -x hello
}

check_restored_archive() {
  check_rejoined
  retry quoratectl backup now
  [ "$(quorateutl backup list "$ARCHIVE" | grep -c ^timeline)" = 2 ]
  ssh m1 quorateutl backup restore --environment-file=/etc/quorate/quorate.env --output=latest.db
  ssh m1 quorateutl snapshot status latest.db
}

check_restored_snapshot() {
  check_rejoined
  quoratectl get greeting -w fields | grep '"Revision" : 300000000'
  retry quoratectl backup now
  [ "$ARCHIVE" = s3://backups/quorate-2 ]
  quorateutl backup verify "$ARCHIVE" --key-file=backup.key
}

check_restored_database() {
  run_section backup 'Stop all members'
  ssh m1 'cp -R "$(ls -d /var/lib/quorate.* | tail -1)/snap" .'
  ssh m1 quorateutl snapshot restore snap/db --skip-hash-check --environment-file=/etc/quorate/quorate.env
  ssh m1 quorateutl verify --data-dir=/var/lib/quorate
}
