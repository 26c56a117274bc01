#!/bin/sh
# Runs a floeberg command on the volume of a stopped pod, and exits with its code. It adds --data-dir.
# The command gets a temporary pod with the image, the user and the tolerations of the StatefulSet.
set -eu

fail() {
  echo "on-volume.sh: $*" >&2
  exit 1
}

if [ $# -lt 4 ] || [ "$1" != -n ]; then
  fail "usage: on-volume.sh -n NAMESPACE POD COMMAND..., such as: -n lake floeberg-0 cluster recover --survey"
fi
namespace=$2
pod=$3
shift 3
release=${pod%-*}
temporary=$pod-on-volume

kube() {
  kubectl --namespace "$namespace" "$@"
}

kube get pvc "data-$pod" >/dev/null
running=$(kube get pod "$pod" --ignore-not-found --output name)
[ -z "$running" ] || fail "the pod $pod still exists: scale the StatefulSet $release to 0, and wait until its pods are gone"

spec=$(kube get statefulset "$release" --output 'jsonpath={.spec.template.spec}')
changes="
spec:
  restartPolicy: Never
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-$pod}}
  containers:
    - name: floeberg
      args: [$(printf "'%s', " "$@") --data-dir=/var/lib/floeberg/data]
      startupProbe: null
      livenessProbe: null
      readinessProbe: null
      lifecycle: null"

# Without labels, no Service selects the pod.
printf '{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "%s"}, "spec": %s}' "$temporary" "$spec" |
  kube patch --local --filename - --patch "$changes" --output json |
  kube create --filename - >&2

ended='.status.containerStatuses[?(@.name=="floeberg")].state.terminated'
kube wait pod "$temporary" --for "jsonpath={$ended.reason}" --timeout 10m >/dev/null ||
  fail "the command has not ended: see \"kubectl -n $namespace describe pod $temporary\", and delete that pod before you go on"
kube logs "$temporary" --container floeberg
code=$(kube get pod "$temporary" --output "jsonpath={$ended.exitCode}")
kube delete pod "$temporary" >/dev/null
exit "$code"
