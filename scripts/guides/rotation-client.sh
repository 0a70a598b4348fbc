# For docs/security.md, while it rotates certificates. `is_serving` fails if a write has failed.
# A client on another host: it has its own copy of the files, and connects anew for each write, to each member in turn.
mkdir client; : >written; distribute() { cat root.crt root.key >client/new; mv client/new client/pem; cp ca.crt client/new; mv client/new client/ca; }; distribute
write_at() { cp client/pem client/used; ETCDCTL_ENDPOINTS=https://127.0.0.1:${1}2379 ETCDCTL_CACERT=client/ca quoratectl --cert=client/used --key=client/used put rotation x; }
(until [ -e stop ]; do for i in 1 2 3; do write_at $i >>written 2>&1 || touch write-failed; done; done) & writer=$!
is_serving() { local n=$(wc -l <written); until [ "$(wc -l <written)" -ge $((n + 4)) ]; do sleep 0.2; done; cat written; [ ! -e write-failed ]; for i in 1 2 3; do curl -fs --cacert ca.crt --cert member.crt --key member.key "https://127.0.0.1:${i}2380/version"; done; }
cp root.crt old-root.crt; cp root.key old-root.key
