#!/usr/bin/env bash
# Runs containerd, a kubelet and kube-proxy on a machine: kubelet.sh ADDRESS OWN-PODS ALL-PODS NAMESERVER PAUSE-IMAGE KUBECONFIG LOGS
set -euo pipefail
address=$1 subnet=$2 pods=$3 nameserver=$4 pause=$5 config=$6 logs=$7

mkdir -p /etc/containerd /etc/cni/net.d
rm -f /etc/cni/net.d/*
cat >/etc/containerd/config.toml <<EOF
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$pause"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
EOF
cat >/etc/cni/net.d/pods.conflist <<EOF
{"cniVersion": "1.0.0", "name": "pods", "plugins": [
	{"type": "bridge", "isDefaultGateway": true, "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "$subnet"}}
]}
EOF
cat >/etc/kubelet.yaml <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: ["$nameserver"]
clusterDomain: cluster.local
cgroupDriver: cgroupfs
# The kubelet must accept the host as it is.
protectKernelDefaults: true
oomScoreAdj: $(</proc/self/oom_score_adj)
maxOpenFiles: $(ulimit -Hn)
failSwapOn: false
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: 0%}
localStorageCapacityIsolation: false
EOF

sleep infinity <>/dev/kmsg & # the kubelet opens this FIFO, which blocks without a writer
containerd &>>"$logs/$HOSTNAME-containerd.log" &
until ctr version; do
	sleep 0.5
done
kubelet --config=/etc/kubelet.yaml --kubeconfig="$config" --node-ip="$address" &>>"$logs/$HOSTNAME-kubelet.log" &
# With other values for conntrack, kube-proxy tries to change global settings.
kube-proxy --kubeconfig="$config" --cluster-cidr="$pods" --oom-score-adj=0 --conntrack-max-per-core=0 \
	--conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0 &>>"$logs/$HOSTNAME-kube-proxy.log" &
wait
