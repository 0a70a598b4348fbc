# Connects real clients to the cluster of docs/deploy.md, with the settings that the manual gives them.

check_coredns() {
  quoratectl put /skydns/example/cluster/web '{"host": "10.0.0.80"}'
  listing security corefile >Corefile
  coredns -dns.port=5300 >coredns.log 2>&1 &
  retry node -e '
    const resolver = new dns.promises.Resolver();
    resolver.setServers(["127.0.0.1:5300"]);
    resolver.resolve4("web.cluster.example").then((addresses) => assert.deepEqual(addresses, ["10.0.0.80"]));'
  kill $!
}

# patronictl reads and writes through the same code as Patroni itself. tests/programs runs Patroni with PostgreSQL.
check_patroni() {
  local patronictl=$REPOSITORY/tests/programs/.venv/bin/patronictl
  needs "$patronictl"
  listing security yaml | sed "s/PASSWORD/$(<patroni.password)/" >patroni.yml
  quoratectl put /service/shop/config '{"ttl": 30}'
  timeout 120 "$patronictl" --config-file=patroni.yml edit-config shop --set=ttl=45 --force
  quoratectl get /service/shop/config | grep '"ttl": *45'
}

# call_gateway CERTIFICATE PATH BODY [CURL_OPTION...]: prints the response and its status.
call_gateway() { curl -s -w ' %{http_code}\n' --cacert ca.crt --cert "$1.crt" --key "$1.key" "https://m1:2379$2" -d "$3" "${@:4}"; }

# Makes the console's calls with the certificate in console.p12, which by itself must give no access.
check_console() {
  local login="{\"name\": \"root\", \"password\": \"$(<root.password)\"}" token
  openssl pkcs12 -in console.p12 -passin file:root.password -nodes -out browser.crt
  cp browser.crt browser.key
  curl -fs --cacert ca.crt --cert browser.crt https://m1:2379/console/ | grep -i '<!doctype html'
  call_gateway root /v3/auth/authenticate "$login" | grep ' 400$'
  call_gateway browser /v3/kv/range '{"key": "Z3JlZXRpbmc="}' | grep 'user name is empty'
  token=$(call_gateway browser /v3/auth/authenticate "$login" | sed -n 's/.*"token":"\([^"]*\)".*/\1/p')
  call_gateway browser /quorate/v1/diagnosis '{}' -H "Authorization: $token" | grep ' 200$'
}
