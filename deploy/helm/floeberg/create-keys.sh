#!/bin/sh
# Creates the directory "keys" with the certificates and keys of a release. It calls no cluster:
# "kubectl create -k keys" turns the directory into the chart's two Secrets.
set -eu

fail() {
  echo "create-keys.sh: $*" >&2
  exit 1
}

if [ $# -ne 3 ] || [ "$2" != -n ]; then
  fail "usage: create-keys.sh RELEASE -n NAMESPACE"
fi
release=$1
namespace=$3
command -v floeberg >/dev/null || fail "floeberg is not in PATH: install it first"
[ ! -e keys ] || fail "the directory keys exists, and a cluster may need its keys: use it, or run this elsewhere"

# Helm copies all files below a chart's directory into its packages and releases.
dir=$(pwd -P)
while [ -n "$dir" ]; do
  [ ! -e "$dir/Chart.yaml" ] || fail "Helm would package the keys with the chart in $dir: run this outside of that directory"
  dir=${dir%/*}
done

umask 077
mkdir keys
trap 'rm -r keys' EXIT
echo '*' >keys/.gitignore

# Clients use the Service, port forwarding uses localhost, and workers use single pods.
cat >keys/hosts <<EOF
$release.$namespace.svc
$release.$namespace.svc.cluster.local
localhost
$release-0.$release-nodes.$namespace.svc
$release-1.$release-nodes.$namespace.svc
$release-2.$release-nodes.$namespace.svc
EOF
floeberg cert ca --out keys/ca >/dev/null
floeberg cert node --ca keys/ca --id "$release" --host "$(paste -sd, keys/hosts)" --out keys/node >/dev/null
floeberg secret keygen --out keys/secret.key >/dev/null
floeberg backup keygen --out keys/backup.key >/dev/null
gossip_key=$(floeberg cluster keyring generate)
admin_key=fb_$(openssl rand -hex 32)

cat >keys/environment <<EOF
FLOEBERG_BOOTSTRAP_KEY=$admin_key
FLOEBERG_GOSSIP_KEY=$gossip_key
SECRET_KEY=$(cat keys/secret.key)
EOF
env | sed -n '/^FLOEBERG_S3_ACCESS_KEY_ID=/p; /^FLOEBERG_S3_SECRET_ACCESS_KEY=/p' >>keys/environment

cat >keys/admin.env <<EOF
# Load this from the parent directory: . keys/admin.env
export SSL_CERT_FILE="\$PWD/keys/ca/ca.crt"
export FLOEBERG_ADDR=https://localhost:8181
export FLOEBERG_KEY=$admin_key
EOF

cat >keys/kustomization.yaml <<EOF
namespace: "$namespace"
generatorOptions:
  disableNameSuffixHash: true
secretGenerator:
  - name: floeberg-environment
    envs: [environment]
  - name: floeberg-files
    files: [ca/ca.crt, node/node.crt, node/node.key, backup.key]
EOF

trap - EXIT
echo "Created the directory keys. Keep a copy outside Kubernetes: backups can't be restored without it."
