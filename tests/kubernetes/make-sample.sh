#!/bin/bash
# Makes the web app's Kubernetes sample: the snapshot of a real API server that stores an invented shop.
#
#     tests/kubernetes/make-sample.sh OUT.db
#
# Needs quorarium, kube-apiserver, kubectl, etcdctl and openssl on PATH, and port 16443 on 127.0.0.1.
# All names, passwords and encryption keys are made up. Uids and times differ from run to run.
set -euo pipefail

out=$(realpath "${1:?usage: make-sample.sh OUT.db}")
port=16443
folder=$(mktemp -d)
cd "$folder"
trap 'kill $(jobs -p); wait; rm -r "$folder"' EXIT

k() { kubectl --kubeconfig config --cache-dir cache "$@"; }

start_etcd() {
    quorarium serve --nodes 1 --port 0 > serve.log &
    until grep -qsx ready serve.log; do kill -0 $!; sleep 0.1; done
    endpoint=$(grep -m1 -o '127\.0\.0\.1:[0-9]*' serve.log)
}

write_credentials() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,1,system:masters" > tokens.csv
    openssl genrsa -out service-account.key 2048
    cat > config <<END
apiVersion: v1
kind: Config
clusters: [{name: shop, cluster: {server: "https://127.0.0.1:$port", certificate-authority: certs/apiserver.crt}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: shop, context: {cluster: shop, user: admin}}]
current-context: shop
END
}

# Compaction is off, so that old revisions stay. RBAC and the identity lease are off: the default roles would double the
# size of the sample, and the lease would contain this machine's host name.
start_api_server() {
    kube-apiserver \
        --etcd-servers="http://$endpoint" --etcd-compaction-interval=0 \
        --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=$port --cert-dir=certs \
        --endpoint-reconciler-type=none --feature-gates=APIServerIdentity=false \
        --token-auth-file=tokens.csv --anonymous-auth=false --authorization-mode=AlwaysAllow \
        --service-cluster-ip-range=10.0.0.0/24 \
        --service-account-key-file=service-account.key \
        --service-account-signing-key-file=service-account.key \
        --service-account-issuer=https://localhost \
        --disable-admission-plugins=ServiceAccount "$@" > apiserver.log 2>&1 &
    api_server=$!
    until k get --raw /readyz > /dev/null 2>&1; do
        kill -0 $api_server || { tail apiserver.log; exit 1; }
        sleep 0.5
    done
}

# Restarts the API server with encryption keys of the given names. The first key encrypts new Secrets.
encrypt_with() {
    local keys=''
    for name; do keys+="{name: $name, secret: $(printf '%-32s' "not a real key $name" | base64)},"; done
    cat > encryption.yaml <<END
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [secrets], providers: [{aescbc: {keys: [$keys]}}, {identity: {}}]}]
END
    kill $api_server
    wait $api_server
    start_api_server --encryption-provider-config=encryption.yaml
}

# apply MANAGER: applies the manifests on standard input.
apply() { k apply --server-side --force-conflicts --field-manager "$1" -f - > /dev/null; }

# secret NAMESPACE NAME KEY VALUE
secret() {
    apply shop-deployer <<END
{apiVersion: v1, kind: Secret, metadata: {namespace: $1, name: $2}, stringData: {$3: $4}}
END
}

# app NAMESPACE NAME VERSION POD_SUFFIX...: a Deployment, its Service and its Pods. No controller runs to create Pods.
app() {
    local namespace=$1 name=$2 version=$3
    shift 3
    local pod="{containers: [{name: $name, image: 'registry.example/teashop/$name:$version',
        ports: [{name: http, containerPort: 8080}], resources: {requests: {cpu: 100m, memory: 128Mi}}}]}"
    apply shop-deployer <<END
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: $namespace, name: $name, labels: {app: $name}}
spec:
  replicas: $#
  selector: {matchLabels: {app: $name}}
  template: {metadata: {labels: {app: $name}}, spec: $pod}
---
apiVersion: v1
kind: Service
metadata: {namespace: $namespace, name: $name, labels: {app: $name}}
spec: {selector: {app: $name}, ports: [{name: http, port: 80, targetPort: http}]}
END
    for suffix; do
        apply shop-deployer <<END
apiVersion: v1
kind: Pod
metadata: {namespace: $namespace, name: $name-$suffix, labels: {app: $name}}
spec: $pod
END
    done
}

create_shop() {
    for namespace in storefront payments warehouse; do k create namespace $namespace; done
    app storefront web 2.4.1 b7k2p m4x9t
    app storefront search 1.9.0 q8d5w
    app payments checkout 3.0.2 h6n3c z2r7v
    app warehouse stock-counter 0.7.5 f5j8s
    apply shop-deployer <<END
apiVersion: v1
kind: ConfigMap
metadata: {namespace: storefront, name: web-settings}
data: {currency: EUR, greeting: Fresh tea every week, page-size: "24"}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: payments, name: shipping-rates}
data:
  free-above: "40.00"
  rates.csv: |
    zone,up to 500 g,up to 2 kg
    domestic,3.90,5.90
    europe,7.50,12.00
    world,11.00,24.00
END
    secret payments card-gateway api-key fake-key-for-the-sample
    secret payments orders-database password not-a-real-password
    secret storefront session-cookie signing-key fake-signing-key
}

# An operator writes a report per shelf and never deletes one. The reports fill most of the database.
create_reports() {
    apply shop-deployer <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: stockreports.teashop.example}
spec:
  group: teashop.example
  scope: Namespaced
  names: {kind: StockReport, plural: stockreports, singular: stockreport}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
END
    k wait --for condition=Established crd/stockreports.teashop.example
    local items=''
    for tea in assam ceylon darjeeling earl-grey genmaicha jasmine keemun matcha oolong rooibos sencha yunnan; do
        for grams in 50 100 250 500 1000; do
            items+="{product: $tea, grams: $grams, tins: $((${#tea} * 3000 / grams)), result: counted and in stock},"
        done
    done
    for shelf in $(seq -w 1 80); do
        echo ---
        echo "apiVersion: teashop.example/v1"
        echo "kind: StockReport"
        echo "metadata: {namespace: warehouse, name: shelf-$shelf}"
        echo "spec: {shelf: '$shelf', items: [$items]}"
    done | apply stock-counter
}

# Two controllers disagree about one field, and overwrite it in turn 24 times.
fight_over_banner() {
    banner() {
        apply "$1" <<END
{apiVersion: v1, kind: ConfigMap, metadata: {namespace: storefront, name: banner}, data: {text: $2}}
END
        sleep 1
    }
    for _ in $(seq 12); do
        banner shop-deployer 'Welcome to the tea shop'
        banner promotion-operator 'Winter sale on all green teas'
    done
}

start_etcd
write_credentials
start_api_server
create_shop
create_reports
fight_over_banner
k -n storefront patch deployment web --field-manager autoscaler -p '{"spec": {"replicas": 5}}'
k -n payments delete configmap shipping-rates

# Two Secrets stay in clear text. orders-database is encrypted later, so an old revision has its clear text.
encrypt_with key-spring
secret payments orders-database password still-not-a-real-password
secret warehouse label-printer token fake-printer-token
encrypt_with key-autumn key-spring
secret storefront newsletter api-key fake-newsletter-key
secret payments refunds api-key fake-refunds-key

ETCDCTL_API=3 etcdctl --endpoints "$endpoint" snapshot save "$out"
kill $api_server
wait $api_server
