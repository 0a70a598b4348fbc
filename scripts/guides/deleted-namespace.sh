# For docs/undo.md: a real API server on the practice cluster, whose namespace `shop` has been deleted by the real
# namespace controller after the time BEFORE. The API server has compacted that history.
needs kubectl kube-apiserver kube-controller-manager
openssl genrsa -out accounts.key 2048
echo administrator,administrator,1,system:masters >tokens.csv
kube-apiserver --etcd-servers="$ETCDCTL_ENDPOINTS" --etcd-{cafile=tls/ca.crt,certfile=tls/root.crt,keyfile=tls/root.key} \
  --etcd-compaction-interval=10s --tls-cert-file=tls/member.crt --tls-private-key-file=tls/member.key \
  --bind-address=127.0.0.1 --advertise-address=10.0.0.1 --endpoint-reconciler-type=none \
  --service-account-{key-file=accounts.key,signing-key-file=accounts.key,issuer=https://kubernetes.local} \
  --service-cluster-ip-range=10.0.0.0/24 --token-auth-file=tokens.csv >api-server.log 2>&1 &

export KUBECONFIG=$PWD/kubeconfig KUBECACHEDIR=$PWD/cache
cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: practice, cluster: {server: "https://127.0.0.1:6443", certificate-authority: tls/ca.crt}}]
users: [{name: practice, user: {token: administrator}}]
contexts: [{name: practice, context: {cluster: practice, user: practice}}]
current-context: practice
END
retry kubectl get --raw /readyz
kubectl create namespace shop
kube-controller-manager --kubeconfig=kubeconfig --controllers=namespace --leader-elect=false --secure-port=0 \
  >controller-manager.log 2>&1 &

configmaps() {
  kubectl get configmaps --namespace=shop -o jsonpath='{range .items[*]}{.metadata.name} {.metadata.uid} {.data}{"\n"}{end}'
}
for name in cart prices stock; do kubectl create configmap $name --namespace=shop --from-literal="file=$name $RANDOM"; done
kubectl create deployment web --namespace=shop --image=web:1 --replicas=3
configmaps >configmaps.before
[ "$(wc -l <configmaps.before)" = 3 ]
BEFORE=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ)
kubectl scale deployment web --namespace=shop --replicas=5
kubectl delete namespace shop --timeout=120s
[ -z "$(configmaps)" ]

deleted_at=$(quoratectl get any -w fields | awk '/^"Revision"/ { print $3 }')
is_compacted() { quoratectl get any --rev="$deleted_at" 2>&1 | grep 'has been compacted'; }
retry is_compacted
retry archived "$deleted_at"
kubectl get configmaps --all-namespaces --watch -o name >watched &
retry test -s watched

# The same objects are back, a watch has seen them, the API server can update them, and the commands decode objects.
check_configmaps() {
  printed '^3 restored, 0 deleted, 0 left'
  configmaps | diff configmaps.before -
  retry grep -x configmap/stock watched
  kubectl label configmap cart --namespace=shop state=restored
  quoratectl get /registry/configmaps/shop/cart --decode | grep -x 'label: state=restored'

  local web=(/registry/deployments/shop/web --archive="$ARCHIVE" --key-file=backup.key) scaled_at
  scaled_at=$(quoratectl log "${web[@]}" | awk '/ root +changed .* apps\/v1 Deployment shop\/web$/ { print $1 }')
  quoratectl diff "${web[@]}" --from="$BEFORE" --to="$scaled_at"
  printed '^-2\.1: 3$'
  printed '^\+2\.1: 5$'
}
