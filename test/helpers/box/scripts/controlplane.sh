#!/usr/bin/env bash
# Runs the control plane of Kubernetes and its DNS, with their files in the current directory: controlplane.sh ADDRESS URL SERVICES LOGS
set -euo pipefail
address=$1 url=$2 services=$3 logs=$4

token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens
openssl genrsa -out accounts.key 2048
cat >config <<EOF
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "$url", certificate-authority: "$PWD/apiserver.crt"}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
current-context: test
EOF
install -D -m 600 config ~/.kube/config
cat >Corefile <<EOF
. {
	kubernetes cluster.local {
		kubeconfig $PWD/config test
		ttl 30
	}
}
EOF

# The data is in memory, so that a busy disk does not stall the API.
etcd --data-dir=/run/etcd &>"$logs/etcd.log" &
# The feature gate needs a newer etcd.
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address="$address" --advertise-address="$address" \
	--service-cluster-ip-range="$services" --cert-dir="$PWD" --token-auth-file=tokens --kubelet-preferred-address-types=InternalIP \
	--service-account-issuer=test --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key \
	--feature-gates=SizeBasedListCostEstimate=false &>"$logs/kube-apiserver.log" &
until curl --silent --fail --cacert apiserver.crt --oauth2-bearer "$token" "$url/readyz"; do
	sleep 0.5
done
kube-controller-manager --kubeconfig=config --leader-elect=false --secure-port=0 --root-ca-file=apiserver.crt \
	--service-account-private-key-file=accounts.key --flex-volume-plugin-dir="$PWD/plugins" &>"$logs/kube-controller-manager.log" &
kube-scheduler --kubeconfig=config --leader-elect=false --secure-port=0 &>"$logs/kube-scheduler.log" &
coredns -conf Corefile &>"$logs/coredns.log" &
wait
