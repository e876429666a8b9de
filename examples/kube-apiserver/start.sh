#!/bin/sh
# Runs kube-apiserver on 127.0.0.1:6443 against `quorarium serve`. See docs/guides/test-your-client.md.
# Writes keys, certificates and a kubeconfig to ./kube. The credentials are for local tests only.
set -eu

endpoints=${ETCD_ENDPOINTS:-http://127.0.0.1:2379,http://127.0.0.1:22379,http://127.0.0.1:32379}
mkdir -p kube
cd kube

token=$(openssl rand -hex 16)
echo "$token,admin,1,system:masters" > tokens.csv
openssl genrsa -out service-account.key 2048
cat > config <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", certificate-authority: certs/apiserver.crt}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
current-context: test
END

# The endpoint reconciler is off because it rejects a loopback address and would log an error every 10 s.
exec kube-apiserver \
    --etcd-servers="$endpoints" \
    --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=6443 --cert-dir=certs \
    --endpoint-reconciler-type=none \
    --token-auth-file=tokens.csv --authorization-mode=RBAC \
    --service-cluster-ip-range=10.0.0.0/24 \
    --service-account-key-file=service-account.key \
    --service-account-signing-key-file=service-account.key \
    --service-account-issuer=https://localhost \
    --disable-admission-plugins=ServiceAccount
