//go:build release

package release

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// kubernetes is an API server with the StatefulSet controller. It has no machines, so no pod really runs. The test itself marks pods as ready.
type kubernetes struct {
	t        *testing.T
	binaries string // the directory with the Kubernetes binaries
	config   string // the path of the kubeconfig file
}

// startKubernetes runs Kubernetes on loopback until the test ends.
func startKubernetes(t *testing.T) *kubernetes {
	t.Helper()
	dir := t.TempDir()
	k := &kubernetes{t: t, binaries: run(t, moduleRoot(t), "test/tools/kubernetes.sh"), config: filepath.Join(dir, "config")}
	etcd, peers, api, token := "http://"+port.Address(t), "http://"+port.Address(t), port.Address(t), rand.Text()
	host, number, err := net.SplitHostPort(api)
	if err != nil {
		t.Fatal(err)
	}
	tokens, key := filepath.Join(dir, "tokens"), filepath.Join(dir, "accounts.key")
	if err := os.WriteFile(tokens, []byte(token+",admin,admin,system:masters\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, "", "openssl", "genrsa", "-out", key, "2048")
	k.kubectl("config", "set-cluster", "test", "--server=https://"+api, "--certificate-authority="+filepath.Join(dir, "apiserver.crt"))
	k.kubectl("config", "set-credentials", "admin", "--token="+token)
	k.kubectl("config", "set-context", "test", "--cluster=test", "--user=admin", "--namespace="+chartNamespace)
	k.kubectl("config", "use-context", "test")

	k.start("etcd", "--data-dir="+filepath.Join(dir, "etcd"), "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peers, "--initial-advertise-peer-urls="+peers, "--initial-cluster=default="+peers)
	k.start("kube-apiserver", "--etcd-servers="+etcd, "--bind-address="+host, "--advertise-address="+host, "--secure-port="+number,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24", "--cert-dir="+dir, "--token-auth-file="+tokens,
		"--service-account-issuer=test", "--service-account-key-file="+key, "--service-account-signing-key-file="+key)
	k.await("the API server", func() error { return says(k.command("get", "--raw=/readyz").CombinedOutput()) })
	k.start("kube-controller-manager", "--kubeconfig="+k.config, "--controllers=statefulset", "--leader-elect=false", "--secure-port=0")
	k.kubectl("create", "namespace", chartNamespace)
	k.kubectl("create", "serviceaccount", "default")
	return k
}

// start runs a server until the test ends.
func (k *kubernetes) start(binary string, args ...string) {
	k.t.Helper()
	var log output.Buffer
	cmd := exec.Command(filepath.Join(k.binaries, binary), args...)
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := process.Start(cmd); err != nil {
		k.t.Fatal(err)
	}
	k.t.Cleanup(func() {
		_ = cmd.Process.Kill() // fails if it has ended
		_ = cmd.Wait()
		if text := log.String(); k.t.Failed() {
			k.t.Logf("end of the log of %s:\n%s", binary, text[max(0, len(text)-2000):])
		}
	})
}

func (k *kubernetes) command(args ...string) *exec.Cmd {
	own := []string{"--kubeconfig=" + k.config, "--cache-dir=" + filepath.Dir(k.config)}
	return exec.Command(filepath.Join(k.binaries, "kubectl"), append(own, args...)...)
}

// kubectl returns the output of a command that must succeed.
func (k *kubernetes) kubectl(args ...string) string {
	k.t.Helper()
	return run(k.t, "", k.command(args...).Args...)
}

func (k *kubernetes) await(what string, check func() error) {
	k.t.Helper()
	ctx, cancel := context.WithTimeout(k.t.Context(), 2*time.Minute)
	defer cancel()
	if err := await.Check(ctx, what, func(context.Context) error { return check() }); err != nil {
		k.t.Fatal(err)
	}
}

// setReady reports the readiness of the chart's pods, as their machines would.
func (k *kubernetes) setReady(ready bool, pods ...int) {
	k.t.Helper()
	status := map[bool]string{true: "True", false: "False"}[ready]
	for _, i := range pods {
		k.kubectl("patch", "pod", podName(i), "--subresource=status",
			"--patch", `{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "`+status+`"}]}}`)
	}
}

func podName(i int) string { return fmt.Sprintf("%s-%d", chartRelease, i) }
