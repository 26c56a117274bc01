package release

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestChartPage pastes docs/kubernetes.md for a real API server. No pod runs there, so it leaves out the section "Connect".
func TestChartPage(t *testing.T) {
	helm, dir := helmProgram(t), t.TempDir()
	program, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Symlink(program, filepath.Join(dir, "floeberg")), os.Symlink(helm, filepath.Join(dir, "helm")),
		os.Symlink(filepath.Join(moduleRoot(t), "deploy"), filepath.Join(dir, "deploy"))); err != nil {
		t.Fatal(err)
	}
	k := startKubernetes(t)
	paste := func(script string) {
		t.Helper()
		run(t, dir, "env", "HOME="+dir, "KUBECONFIG="+k.config, "PATH="+dir+":"+k.programs+":"+os.Getenv("PATH"), "bash", "-euc", script)
	}
	for _, b := range manual.Blocks(t, "kubernetes.md", "## Prepare") {
		if b.Language == "yaml" {
			b.Text = "cat >values.yaml <<EOF\n" + b.Text + "EOF"
		}
		paste(b.Text)
	}
	paste("kubectl -n lake create serviceaccount default") // its controller does not run
	paste(manual.Blocks(t, "kubernetes.md", "# Kubernetes and containers")[0].Text)
	get := func(kind, name, path string) string {
		return k.kubectl("-n", "lake", "get", kind, name, "--ignore-not-found", "--output=jsonpath="+path)
	}
	awaitImage := func(want string) {
		t.Helper()
		k.await("pod 0 with the image "+want, func() error {
			if got := get("pod", "floeberg-0", "{.spec.containers[0].image}"); !strings.HasSuffix(got, want) {
				return fmt.Errorf("it has %q", got)
			}
			return nil
		})
	}
	awaitImage(":1.0.0")

	// The values reach the pod, and the Secrets that it names have the keys and files.
	spec := get("pod", "floeberg-0", "{.spec}") +
		get("secret", get("pod", "floeberg-0", "{..envFrom..name}"), "{.data}") + get("secret", get("pod", "floeberg-0", "{..secretName}"), "{.data}")
	for _, text := range []string{
		"--warehouse-purge-delay=7d", "--warehouse-maintenance=all", "--s3-sts-role=arn:", `"memory":"1Gi"`,
		`"FLOEBERG_BOOTSTRAP_KEY":`, `"FLOEBERG_GOSSIP_KEY":`, `"SECRET_KEY":`, `"ca.crt":`, `"node.crt":`, `"node.key":`,
	} {
		if !strings.Contains(spec, text) {
			t.Errorf("the pod and its Secrets have no %s", text)
		}
	}

	// Only pod 0 is down, so the chart would refuse a plain upgrade.
	for _, pod := range []string{"floeberg-1", "floeberg-2"} {
		k.await(pod, func() error { return says(k.command("-n", "lake", "get", "pod", pod).CombinedOutput()) })
		k.kubectl("-n", "lake", "patch", "pod", pod, "--subresource=status",
			"--patch", `{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}`)
	}
	paste("sed -i s/:1.0.0/:next/ values.yaml\n" + manual.Blocks(t, "kubernetes.md", "## Upgrade the pods")[0].Text)
	awaitImage(":next")
}
