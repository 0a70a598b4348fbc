# A real API server with the flags that docs/security.md gives it. It compacts every ten seconds.
needs kubectl kube-apiserver
openssl genrsa -out accounts.key 2048
quorateutl certificate api-server --hosts=127.0.0.1
echo administrator,administrator,1,system:masters >tokens.csv
kube-apiserver $(listing security properties) \
  --etcd-compaction-interval=10s --tls-cert-file=api-server.crt --tls-private-key-file=api-server.key \
  --bind-address=127.0.0.1 --advertise-address=10.0.0.100 --endpoint-reconciler-type=none \
  --service-account-{key-file=accounts.key,signing-key-file=accounts.key,issuer=https://kubernetes.local} \
  --service-cluster-ip-range=10.1.0.0/24 --token-auth-file=tokens.csv >api-server.log 2>&1 &
api_server=$!

export KUBECONFIG=$PWD/kubeconfig KUBECACHEDIR=$PWD/cache
cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: guide, cluster: {server: "https://127.0.0.1:6443", certificate-authority: ca.crt}}]
users: [{name: guide, user: {token: administrator}}]
contexts: [{name: guide, context: {cluster: guide, user: guide}}]
current-context: guide
END
retry kubectl get --raw /readyz

is_compacted() { quoratectl get any --rev="$1" 2>&1 | grep 'has been compacted'; }
