# For docs/undo.md: a real API server on the manual's cluster, whose namespace `shop` has been deleted by the real
# namespace controller after the time BEFORE. The API server has compacted that history.
needs kube-controller-manager
run_section security Kubernetes
. "$REPOSITORY/scripts/guides/api-server.sh"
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

deleted_at=$(current_revision)
retry is_compacted "$deleted_at"
retry archived "$deleted_at"
kubectl get configmaps --all-namespaces --watch -o name >watched &
retry test -s watched

# The same objects are back, a watch has seen them, the API server can update them, and the commands decode objects.
check_configmaps() {
  printed '^5 restored, 0 deleted'
  configmaps | diff configmaps.before -
  retry grep -x configmap/stock watched
  kubectl label configmap cart --namespace=shop state=restored
  quoratectl get /registry/configmaps/shop/cart --decode | grep -x 'label: state=restored'

  local web=(/registry/deployments/shop/web --archive --key-file=backup.key) scaled_at
  scaled_at=$(quoratectl log "${web[@]}" | awk '/ kubernetes +changed .* apps\/v1 Deployment shop\/web$/ { print $1 }')
  quoratectl diff "${web[@]}" --from="$BEFORE" --to="$scaled_at"
  printed '^-2\.1: 3$'
  printed '^\+2\.1: 5$'
}
