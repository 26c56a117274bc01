package release

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/network"
)

// statefulSet has the parts of a StatefulSet that matter to the processes in its pods.
type statefulSet struct {
	Replicas    int
	ServiceName string `yaml:"serviceName"`
	Template    struct {
		Spec struct {
			TerminationGracePeriodSeconds int `yaml:"terminationGracePeriodSeconds"`
			SecurityContext               struct {
				RunAsUser  int `yaml:"runAsUser"`
				RunAsGroup int `yaml:"runAsGroup"`
				FSGroup    int `yaml:"fsGroup"`
			} `yaml:"securityContext"`
			Containers []struct {
				Args []string
				Env  []struct {
					Name, Value string
					ValueFrom   struct {
						FieldRef struct {
							FieldPath string `yaml:"fieldPath"`
						} `yaml:"fieldRef"`
					} `yaml:"valueFrom"`
				}
				ReadinessProbe struct {
					HTTPGet struct{ Path, Scheme string } `yaml:"httpGet"`
				} `yaml:"readinessProbe"`
				VolumeMounts []struct {
					Name      string
					MountPath string `yaml:"mountPath"`
				} `yaml:"volumeMounts"`
			}
		}
	}
}

// pods are the chart's pods. Each has a root folder with only the program, and its own address.
type pods struct {
	t         *testing.T
	objects   map[string]*object
	set       statefulSet
	secrets   []string // the environment from the Secret
	network   *network.Network
	addresses []string // of the network's hosts
	files     string   // a folder with the files from the Secret
	list      []*pod
}

type pod struct {
	name, root string
	host       *network.Host
	address    string
	cmd        *exec.Cmd
	log        strings.Builder
}

// TestChartPods runs the program with the arguments, the environment, the user and the files that the chart gives it, and
// gives the pods new addresses.
func TestChartPods(t *testing.T) {
	t.Run("IPv4", func(t *testing.T) { runPods(t, false, 65532, 65532) })
	t.Run("IPv6 and another user", func(t *testing.T) { runPods(t, true, 1000660000, 2000, "user=1000660000", "group=2000") })
}

func runPods(t *testing.T, ipv6 bool, user, group int, values ...string) {
	p := newPods(t, ipv6, values...)
	if ids := p.set.Template.Spec.SecurityContext; ids.RunAsUser != user || ids.FSGroup != group {
		t.Fatalf("the pods have %+v", ids)
	}
	p.start(0, 1, 2)
	if res, err := p.client(0).CreateNamespace(t.Context(), nil, "kept"); err != nil || res.Status != http.StatusOK {
		t.Fatalf("creating a namespace: %v, %v", res, err)
	}
	p.pasteConnect()
	p.stop(1)
	p.start(0, 3, 2)
	p.stop(0, 1, 2)
	p.start(3, 2, 0) // two of these addresses were another pod's
	for i := range p.list {
		c := p.client(i)
		if res, err := c.Do(t.Context(), client.Request{Method: http.MethodGet, Path: c.NamespacePath("kept")}); err != nil || res.Status != http.StatusOK {
			t.Errorf("reading the namespace from %s: %v, %v", p.list[i].name, res, err)
		}
	}
}

// pasteConnect pastes the manual's lines after "kubectl port-forward", which needs a kubelet. They run in the network
// of pod 0, because a kubelet forwards connections to localhost there.
func (p *pods) pasteConnect() {
	p.t.Helper()
	_, script, _ := strings.Cut(manual.Blocks(p.t, "kubernetes.md", "## Connect")[0].Text, "&\n")
	first := p.list[0]
	await.Success(p.t, "a healthy status with all pods", func() error {
		cmd := exec.Command("nsenter", "--net="+first.host.Namespace(), "/bin/sh", "-ec", strings.Replace(script, "fb_…", cluster.Key, 1))
		cmd.Dir, cmd.Env = filepath.Dir(p.files), []string{"PATH=" + first.root + "/usr/bin"}
		status, err := cmd.CombinedOutput()
		for _, pod := range p.list {
			if !strings.Contains(string(status), pod.name) {
				err = errors.Join(err, fmt.Errorf("%s is missing", pod.name))
			}
		}
		return says(status, err)
	})
}

// newPods creates the pods of the nodes, and starts none.
func newPods(t *testing.T, ipv6 bool, values ...string) *pods {
	t.Helper()
	_, objects := render(t, values...)
	if os.Getuid() != 0 {
		t.Fatal("running a program as another user needs root")
	}
	const hosts = 4
	p := &pods{t: t, objects: objects, network: network.Start(t, hosts)}
	if err := objects["StatefulSet"].Spec.Decode(&p.set); err != nil {
		t.Fatal(err)
	}
	for i := range hosts {
		p.addresses = append(p.addresses, p.network.Host(i).Address())
	}
	if ipv6 {
		p.switchToIPv6()
	}
	p.createSecrets()
	for i := range p.set.Replicas {
		p.list = append(p.list, p.create(i))
	}
	t.Cleanup(func() {
		for _, pod := range p.list {
			if pod.cmd != nil && pod.cmd.ProcessState == nil {
				_ = pod.cmd.Process.Kill()
				_ = pod.cmd.Wait()
			}
			if t.Failed() {
				t.Logf("log of %s:\n%s", pod.name, pod.log.String())
			}
		}
	})
	return p
}

// switchToIPv6 replaces the hosts' addresses. Their network carries only IPv4, so a bridge on one more host connects them.
func (p *pods) switchToIPv6() {
	p.t.Helper()
	if _, err := exec.LookPath("ip"); err != nil {
		run(p.t, moduleRoot(p.t), "test/tools/apt.sh", "iproute2")
	}
	shell := func(host *network.Host, script string) {
		var out strings.Builder
		cmd := exec.Command("sh", "-ec", script)
		cmd.Stdout, cmd.Stderr = &out, &out
		if err := errors.Join(host.Start(cmd), cmd.Wait()); err != nil {
			p.t.Fatalf("%s: %v: %s", script, err, out.String())
		}
	}
	// ip finds the bridge's host by the number of a process on it.
	bridge, resident := network.Start(p.t, 1).Host(0), exec.Command("sleep", "infinity")
	if err := bridge.Start(resident); err != nil {
		p.t.Fatal(err)
	}
	defer func() { _, _ = resident.Process.Kill(), resident.Wait() }() // it ends by the signal
	shell(bridge, "ip link add pods up type bridge mcast_snooping 0")
	for i := range p.addresses {
		p.addresses[i] = fmt.Sprintf("fd00:10:244::%d", i+1)
		shell(p.network.Host(i), fmt.Sprintf("ip -4 address flush scope global; ip link add eth0 type veth peer name pod%d netns %d; "+
			"ip address add %s/64 dev eth0 nodad; ip link set eth0 up", i, resident.Process.Pid, p.addresses[i]))
		shell(bridge, fmt.Sprintf("ip link set pod%d master pods up", i))
	}
}

// createSecrets creates the contents of both Secrets with the commands of the manual.
func (p *pods) createSecrets() {
	p.t.Helper()
	program, err := cluster.Binary()
	if err != nil {
		p.t.Fatal(err)
	}
	dir := p.t.TempDir()
	run(p.t, dir, program, "cert", "ca", "--out", "ca")
	names := p.host() + ",localhost"
	if p.objects["Deployment"] != nil { // workers connect to single pods
		for i := range p.set.Replicas {
			names += fmt.Sprintf(",%s.%s.%s.svc", podName(i), p.set.ServiceName, chartNamespace)
		}
	}
	run(p.t, dir, program, "cert", "node", "--ca", "ca", "--id", chartRelease, "--host", names, "--out", "node")
	run(p.t, dir, program, "secret", "keygen", "--out", "secret.key")
	run(p.t, dir, "cp", "ca/ca.crt", "node")
	p.files = filepath.Join(dir, "node")
	p.secrets = []string{
		"FLOEBERG_BOOTSTRAP_KEY=" + cluster.Key,
		"FLOEBERG_GOSSIP_KEY=" + run(p.t, dir, program, "cluster", "keyring", "generate"),
		"SECRET_KEY=" + run(p.t, dir, "cat", "secret.key"),
	}
}

// host returns the name of the service for clients.
func (p *pods) host() string { return fmt.Sprintf("%s.%s.svc", chartRelease, chartNamespace) }

// create makes the root folder of a pod, with its volumes as Kubernetes mounts them: they belong to root and the pod's group.
func (p *pods) create(i int) *pod {
	p.t.Helper()
	program, err := cluster.Binary()
	if err != nil {
		p.t.Fatal(err)
	}
	pod := &pod{name: podName(i), root: filepath.Join(p.t.TempDir(), "root")}
	run(p.t, "", "install", "-D", program, pod.root+"/usr/bin/floeberg")
	run(p.t, "", "install", "-d", pod.root+"/etc")
	spec := p.set.Template.Spec
	group := fmt.Sprint(spec.SecurityContext.FSGroup)
	for _, mount := range spec.Containers[0].VolumeMounts {
		folder := pod.root + mount.MountPath
		switch mount.Name {
		case "data":
			run(p.t, "", "install", "-d", "-g", group, "-m", "2775", folder)
			run(p.t, "", "install", "-d", "-m", "0700", folder+"/lost+found")
		case "files":
			run(p.t, "", "cp", "-r", p.files, folder)
			run(p.t, "", "chgrp", "-R", group, folder)
			run(p.t, "", "chmod", "-R", "u=rX,g=rX,o=", folder)
			run(p.t, "", "chmod", "0755", folder)
		default:
			p.t.Fatalf("unknown volume %s", mount.Name)
		}
	}
	return pod
}

// start gives each pod the address of a host, starts those that don't run, and waits until all are ready.
func (p *pods) start(hosts ...int) {
	p.t.Helper()
	var names strings.Builder
	for i, pod := range p.list {
		pod.host, pod.address = p.network.Host(hosts[i]), p.addresses[hosts[i]]
		fmt.Fprintf(&names, "%s %s.%s.%s.svc\n", pod.address, pod.name, p.set.ServiceName, chartNamespace)
	}
	for _, pod := range p.list {
		if err := os.WriteFile(pod.root+"/etc/hosts", []byte(names.String()), 0o644); err != nil {
			p.t.Fatal(err)
		}
	}
	spec := p.set.Template.Spec
	for _, pod := range p.list {
		if pod.cmd != nil {
			continue
		}
		user := fmt.Sprint(spec.SecurityContext.RunAsUser, ":", spec.SecurityContext.FSGroup)
		pod.cmd = exec.Command("chroot", append([]string{"--userspec=" + user, pod.root, "/usr/bin/floeberg"}, spec.Containers[0].Args...)...)
		pod.cmd.Env = append(p.environment(pod), p.secrets...)
		pod.cmd.Stdout, pod.cmd.Stderr = &pod.log, &pod.log
		if err := pod.host.Start(pod.cmd); err != nil {
			p.t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	for i, pod := range p.list {
		err := await.Check(ctx, pod.name+" to be ready", func(ctx context.Context) error {
			res, err := p.client(i).Do(ctx, client.Request{Method: http.MethodGet, Path: spec.Containers[0].ReadinessProbe.HTTPGet.Path})
			if err == nil && res.Status != http.StatusOK {
				err = fmt.Errorf("%s", res)
			}
			return err
		})
		if err != nil {
			p.t.Fatal(err)
		}
	}
}

// environment returns the variables that the chart sets in a pod.
func (p *pods) environment(pod *pod) []string {
	var out, known []string
	for _, variable := range p.set.Template.Spec.Containers[0].Env {
		value := variable.Value
		switch field := variable.ValueFrom.FieldRef.FieldPath; field {
		case "":
			value = strings.NewReplacer(known...).Replace(value)
		case "metadata.name":
			value = pod.name
		case "status.podIP":
			value = pod.address
		default:
			p.t.Fatalf("unknown field %s", field)
		}
		known = append(known, "$("+variable.Name+")", value)
		out = append(out, variable.Name+"="+value)
	}
	return out
}

// stop ends pods as Kubernetes does, within the time that the chart allows.
func (p *pods) stop(list ...int) {
	p.t.Helper()
	for _, i := range list {
		if err := p.list[i].cmd.Process.Signal(syscall.SIGTERM); err != nil {
			p.t.Fatal(err)
		}
	}
	for _, i := range list {
		pod := p.list[i]
		late := time.AfterFunc(time.Duration(p.set.Template.Spec.TerminationGracePeriodSeconds)*time.Second, func() { _ = pod.cmd.Process.Kill() })
		if err := pod.cmd.Wait(); err != nil {
			p.t.Fatalf("%s after SIGTERM: %v", pod.name, err)
		}
		late.Stop()
		pod.cmd = nil
	}
}

// client returns a client of one pod, which verifies the certificate.
func (p *pods) client(i int) *client.Client {
	p.t.Helper()
	host := p.list[i].host
	scheme := strings.ToLower(p.set.Template.Spec.Containers[0].ReadinessProbe.HTTPGet.Scheme)
	return secure(p.t, filepath.Join(p.files, "ca.crt"), &tls.Config{ServerName: p.host()}, client.Options{
		URLs: []string{scheme + "://" + net.JoinHostPort(p.list[i].address, "8181")}, Token: cluster.Key, Dial: host.Dial,
	})
}

// secure returns a client that verifies the nodes' certificates with an authority.
func secure(t *testing.T, authority string, config *tls.Config, o client.Options) *client.Client {
	t.Helper()
	pem, err := os.ReadFile(authority)
	if err != nil {
		t.Fatal(err)
	}
	config.RootCAs = x509.NewCertPool()
	config.RootCAs.AppendCertsFromPEM(pem)
	o.HTTP = &http.Client{Transport: &http.Transport{DialContext: o.Dial, DisableKeepAlives: true, TLSClientConfig: config}}
	return client.New(o)
}
