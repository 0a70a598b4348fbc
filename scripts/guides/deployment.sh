# For docs/deploy.md: what must hold after its steps.

check_first_start() {
  local m
  for m in m1 m2 m3; do
    printed "^https://$m:2379 is healthy: successfully committed proposal"
    ssh $m test -f /var/lib/quorate/member/snap/db
  done
  ssh m1 sudo -u quorate /usr/local/bin/quorate validate --environment-file=/etc/quorate/quorate.env
  printed 'The configuration is valid'
  fails printed '^warning'
}

# A certificate without a user gives no access, and only a member's opens the peer port.
check_authentication() {
  printed '^Authentication Enabled'
  quoratectl get greeting | grep -x hello
  quorateutl certificate stranger
  ETCDCTL_CERT=stranger.crt ETCDCTL_KEY=stranger.key fails quoratectl get greeting
  printed 'permission denied'
  scp root.crt root.key m2:
  call_peer_port /etc/quorate/member
  fails call_peer_port root
}

call_peer_port() { ssh m2 curl -fs --cacert /etc/quorate/ca.crt --cert "$1.crt" --key "$1.key" https://m1:2380/version; }
