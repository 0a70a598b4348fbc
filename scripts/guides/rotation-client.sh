# For docs/security.md, while it rotates certificates: a client on another host. It has its own copy of the files, and
# connects anew for each write, to each member in turn.
mkdir client
: >written
cp root.crt old-root.crt
cp root.key old-root.key

# Gives the client the current files.
distribute() {
  cat root.crt root.key >client/new && mv client/new client/pem
  cp ca.crt client/new && mv client/new client/ca
}

write_at() {
  cp client/pem client/used
  ETCDCTL_ENDPOINTS=https://$1:2379 ETCDCTL_CACERT=client/ca ETCDCTL_CERT=client/used ETCDCTL_KEY=client/used quoratectl put rotation x
}

distribute
(until [ -e stop ]; do for m in m1 m2 m3; do write_at $m >>written 2>&1 || touch write-failed; done; done) &
writer=$!

# Fails if any write has failed, or if a member refuses a new connection with another member's certificate.
is_serving() {
  local m count=$(wc -l <written)
  until [ "$(wc -l <written)" -ge $((count + 4)) ]; do sleep 0.2; done
  cat written
  [ ! -e write-failed ]
  for m in m1 m2 m3; do ssh m1 "cd /etc/quorate && curl -fs --cacert ca.crt --cert member.crt --key member.key https://$m:2380/version"; done
}

presents_new_certificates() {
  local m
  for m in m1 m2 m3; do
    openssl s_client -connect $m:2379 -cert root.crt -key root.key </dev/null | openssl x509 | cmp - ../$m/member.crt
  done
}

check_old_ca_is_gone() {
  local m
  touch stop
  wait $writer
  [ ! -e write-failed ]
  for m in m1 m2 m3; do
    fails curl -fs --cacert ca.crt --cert old-root.crt --key old-root.key "https://$m:2379/version"
    fails curl -fs --cacert old-ca.crt --cert root.crt --key root.key "https://$m:2379/version"
  done
}
