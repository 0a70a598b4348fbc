# For docs/kubernetes.md: the certificates and the claim for backups that its reader already has.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ca -keyout ca.key -out ca.crt
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=quorate -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
  -addext 'subjectAltName=DNS:*.quorate-headless.default.svc.cluster.local' -addext basicConstraints=CA:FALSE
echo '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: backups}, spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}' | sed 's/^/--- \n/' | kubectl create -f -
