package box

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
)

// Busybox is an image that is preloaded on all Kubernetes machines.
const Busybox = "localhost/busybox:1"

const (
	pauseImage        = "localhost/pause:1"
	kubelets          = 3
	volumesPerMachine = 12
)

const storageClass = `apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
`

// localVolume is the format string for a PersistentVolume manifest. Its arguments are a machine's name and a number.
const localVolume = `---
apiVersion: v1
kind: PersistentVolume
metadata: {name: %[1]s-%[2]d}
spec:
  storageClassName: local
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /var/lib/volumes/%[2]d}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%[1]s]}]}]}}
`

// Kubernetes is a cluster of three machines with DNS and local volumes. No volume is used twice. The embedded Shell runs in the box. That shell has
// kubectl and helm. It resolves names such as floeberg.lake.svc, and reaches Services and pods.
type Kubernetes struct {
	Shell
	Machines []*Machine

	docker   *Docker
	binaries string // the directory with the Kubernetes binaries
	network  network
	boots    int
}

// Kubernetes starts the box's only cluster, and waits until it can run pods. The cluster's images come from the workstation's Docker.
func (b *Box) Kubernetes(workstation *Docker) *Kubernetes {
	b.t.Helper()
	return b.startKubernetes(workstation, ipv4)
}

// KubernetesIPv6 is like Kubernetes, but pods and Services have only IPv6. So the pods can't reach the box's servers at Address, which is IPv4.
func (b *Box) KubernetesIPv6(workstation *Docker) *Kubernetes {
	b.t.Helper()
	b.Run("ip address add " + ipv6.box + ipv6.mask + " dev lan nodad")
	return b.startKubernetes(workstation, ipv6)
}

func (b *Box) startKubernetes(workstation *Docker, addresses network) *Kubernetes {
	b.t.Helper()
	k := &Kubernetes{Shell: b.Shell, network: addresses, docker: workstation, binaries: Tool(b.t, "kubernetes.sh")}
	b.Run(quote("ln", "-s", filepath.Join(k.binaries, "kubectl"), Tool(b.t, "helm.sh"), b.path("bin")))
	b.check(os.Mkdir(b.path("kubernetes"), 0o700))
	api := "https://" + net.JoinHostPort(addresses.box, "6443")
	b.In(b.path("kubernetes")).Start("kubernetes", k.serverCommand("controlplane.sh", addresses.box, api, addresses.services))
	workstation.StandIn(Busybox, Image{})
	workstation.StandIn(pauseImage, Image{Binaries: []string{"catatonit"}, Changes: []string{`ENTRYPOINT ["catatonit", "-P"]`, "USER 65535"}})
	k.Await("the control plane", "test -e ~/.kube/config; kubectl get serviceaccount default")

	for number := 1; number <= kubelets; number++ {
		m := b.newMachine(fmt.Sprint("machine", number), number)
		m.startServices = func() { k.startKubelet(m) }
		b.Run(k.network.routeToPods(m))
		k.Machines = append(k.Machines, m)
	}
	for _, m := range k.Machines {
		m.PowerOn()
	}
	k.createVolumes()
	for _, m := range k.Machines {
		k.Await(m.Name, "kubectl wait --for=condition=Ready node/"+m.Name)
	}
	k.Load(pauseImage, Busybox)
	k.Await("DNS", "getent hosts kubernetes.default.svc")
	return k
}

// serverCommand returns the command line for a script that starts Kubernetes components. The last argument is the box's log directory.
func (k *Kubernetes) serverCommand(script string, args ...string) string {
	return fmt.Sprintf("PATH=%s:$PATH bash %s %s %s", quote(k.binaries), quote(k.box.script(script)), quote(args...), quote(k.box.path("logs")))
}

func (k *Kubernetes) startKubelet(m *Machine) {
	k.box.t.Helper()
	address := k.network.addressOf(m)
	if k.network == ipv6 {
		m.Run("ip address add " + address + ipv6.mask + " dev eth0 nodad; echo 1 >/proc/sys/net/ipv6/conf/all/forwarding")
	}
	m.Run("ip route add " + k.network.services + " dev eth0")
	for _, other := range k.Machines {
		if other != m {
			m.Run(k.network.routeToPods(other))
		}
	}
	config := k.box.path("kubernetes", "config")
	m.Start("kubernetes", k.serverCommand("kubelet.sh", address, k.network.podsOf(m), k.network.pods, k.network.box, pauseImage, config))
	// Each boot adds a route with a higher metric, so the box reaches Services through the machine that has run longest.
	k.boots++
	route := fmt.Sprintf("%s via %s metric %d", k.network.services, address, k.boots)
	k.Run("ip route add " + route)
	m.disconnect = "ip route delete " + route
}

func (k *Kubernetes) createVolumes() {
	k.box.t.Helper()
	objects := storageClass
	for _, m := range k.Machines {
		m.Run(fmt.Sprintf("mkdir -p -m 700 /var/lib/volumes/{1..%d}/lost+found", volumesPerMachine)) // like a new ext4 disk
		for number := 1; number <= volumesPerMachine; number++ {
			objects += fmt.Sprintf(localVolume, m.Name, number)
		}
	}
	k.Run("kubectl create --validate=false --filename - <<<" + quote(objects))
}

// Load copies images from the workstation's Docker to all machines. Avoid the tag "latest", which a kubelet always pulls.
func (k *Kubernetes) Load(images ...string) {
	k.box.t.Helper()
	archive := quote(k.Run("mktemp"))
	k.docker.Run("docker save " + quote(images...) + " >" + archive)
	for _, m := range k.Machines {
		m.Run("ctr --namespace k8s.io images import " + archive)
	}
}

// Machine returns the machine with the given name, such as a pod's spec.nodeName.
func (k *Kubernetes) Machine(name string) *Machine {
	k.box.t.Helper()
	for _, m := range k.Machines {
		if m.Name == name {
			return m
		}
	}
	k.box.t.Fatalf("Kubernetes has no machine %q", name)
	return nil
}
