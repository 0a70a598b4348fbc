# A control plane node for docs/kubernetes-events.md: kubeadm's files, a real etcd and a real API server.
needs etcd kubeadm kubectl kube-apiserver kube-controller-manager curl
case $REPOSITORY:$GUIDE_STATE in /var/lib/* | *:/var/lib/*) skip "the node's /var/lib would hide the checkout" ;; esac
ip address add 10.0.0.1/32 dev lo
ip route add default dev lo src 10.0.0.1
# Debian reaches awk through /etc/alternatives.
mkdir "$GUIDE_STATE/etc"
for name in hosts passwd alternatives; do [ ! -e /etc/$name ] || cp -R /etc/$name "$GUIDE_STATE/etc"; done
for directory in /etc /var/lib; do mount -t tmpfs tmpfs $directory; done
cp -R "$GUIDE_STATE"/etc/* /etc

cat >kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 10.0.0.1}
nodeRegistration: {name: node, criSocket: "unix:///unused"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
encryptionAlgorithm: ECDSA-P256
apiServer: {extraArgs: [{name: etcd-compaction-interval, value: 10s}]}
END
for phase in "certs all" "kubeconfig super-admin" "control-plane apiserver"; do kubeadm init phase $phase --config=kubeadm.yaml; done
cp /etc/kubernetes/manifests/kube-apiserver.yaml original.yaml
export KUBECONFIG=/etc/kubernetes/super-admin.conf KUBECACHEDIR=$PWD/cache

(cd /etc/kubernetes/pki/etcd && exec etcd --data-dir=/var/lib/etcd --{listen,advertise}-client-urls=https://127.0.0.1:2379 \
  --cert-file=server.crt --key-file=server.key --trusted-ca-file=ca.crt --client-cert-auth) >etcd.log 2>&1 &

# container FIELD: prints a field of the API server's container, given as a JSONPath.
container() { kubectl patch --local -f /etc/kubernetes/manifests/kube-apiserver.yaml -p '{}' -o jsonpath="{.spec.containers[0].$1}"; }

# restart_api_server: does what the kubelet does when the manifest has changed.
restart_api_server() {
  if [ -n "${api_server:-}" ]; then
    kill -KILL "$api_server" || true
    wait "$api_server" || true
  fi
  $(container 'command[*]') >api-server.log 2>&1 &
  api_server=$!
}

# probe KIND: sends the manifest's startup, liveness or readiness probe, without credentials like the kubelet.
probe() { curl -sS --fail-with-body --cacert /etc/kubernetes/pki/ca.crt "https://10.0.0.1:6443$(container "$1Probe.httpGet.path")"; }

# create_event NAME: writes an Event in the namespace `default`.
create_event() {
  echo '{"metadata": {"name": "'"$1"'"}, "involvedObject": {"namespace": "default"}}' |
    kubectl create --raw /api/v1/namespaces/default/events -f -
}

restart_api_server
retry probe readiness
retry kubectl get namespace default
