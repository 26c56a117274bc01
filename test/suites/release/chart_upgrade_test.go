//go:build release

package release

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestChartUpgrade upgrades an installation of the first chart, using the real StatefulSet controller. Each step sets a new
// image tag, so that the test can see which pods were replaced.
func TestChartUpgrade(t *testing.T) {
	binary, root, old := helmBinary(t), moduleRoot(t), t.TempDir()
	run(t, root, "git", "archive", "--output", filepath.Join(old, "source.tar"), cluster.SecondRelease.Commit, "deploy")
	run(t, old, "tar", "-xf", "source.tar")
	k := startKubernetes(t)
	upgrade := func(source string, values ...string) error {
		return says(exec.Command(binary, "upgrade", "--install", "--reuse-values", chartRelease, filepath.Join(source, chartFolder),
			"--kubeconfig", k.config, "--namespace", chartNamespace, "--set", strings.Join(values, ",")).CombinedOutput())
	}
	accepted := func(source string, values ...string) {
		t.Helper()
		if err := upgrade(source, values...); err != nil {
			t.Fatal(err)
		}
	}
	refused := func(down int) {
		t.Helper()
		if err := upgrade(root, "image=refused"); err == nil || !strings.Contains(err.Error(), "pod "+podName(down)+" is not ready") {
			t.Fatalf("an upgrade while pod %d is down: %v", down, err)
		}
	}

	// A new cluster gets all its pods before any of them is ready.
	accepted(old, needed[1], needed[2], "image=a")
	k.awaitImages("a a a")

	// The first chart doesn't check readiness before an upgrade: it replaces pod 2 although pod 0 is not ready.
	k.setReady(true, 1, 2)
	accepted(old, "image=b")
	k.awaitImages("a a b")

	k.setReady(true, 2)
	refused(0)
	k.setReady(true, 0)
	k.awaitImages("a b b")
	refused(1)
	k.setReady(true, 1)
	k.awaitImages("b b b")
	k.setReady(true, 0)

	// The rollout of a wrong image stops at pod 2, and can be corrected.
	accepted(root, "image=wrong")
	k.awaitImages("b b wrong")
	accepted(root, "image=c")
	for i, images := range []string{"b b c", "b c c", "c c c"} {
		k.awaitImages(images)
		k.setReady(true, 2-i)
	}
	if ids := k.kubectl("get", "pod", podName(0), "--output=jsonpath={.spec.securityContext['runAsUser','runAsGroup','fsGroup']}"); ids != "65532 65532 65532" {
		t.Errorf("with the values of the first chart, the pods have the user and groups %q", ids)
	}

	// Follow the manual's procedure for this case: pod 0 can't become ready until it gets the new values.
	k.setReady(false, 0)
	refused(0)
	k.kubectl("patch", "statefulset", chartRelease, "--patch", `{"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}`)
	accepted(root, "image=d")
	k.awaitImages("c c c")
	k.kubectl("delete", "pod", podName(0), "--wait=false")
	k.awaitImages("d c c")
	k.setReady(true, 0)
	k.kubectl("patch", "statefulset", chartRelease, "--patch", `{"spec": {"updateStrategy": null}}`)
	for i, images := range []string{"d c d", "d d d"} {
		k.awaitImages(images)
		k.setReady(true, 2-i)
	}

	// A pod that is being deleted is still ready for some seconds.
	k.kubectl("patch", "pod", podName(1), "--patch", `{"metadata": {"finalizers": ["example.com/stopping"]}}`)
	k.kubectl("delete", "pod", podName(1), "--wait=false")
	refused(1)
	k.kubectl("patch", "pod", podName(1), "--patch", `{"metadata": {"finalizers": null}}`)

	// Follow the manual for the case that no pod is ready.
	k.setReady(false, 0, 2)
	k.awaitImages("d d d")
	accepted(root, "image=e")
	k.awaitImages("d d e")
	k.kubectl("delete", "pods", "--all", "--wait=false")
	k.awaitImages("e e e")

	// Repeat the checks for a cluster that was installed with the current chart from the start.
	run(t, "", binary, "uninstall", chartRelease, "--kubeconfig", k.config, "--namespace", chartNamespace)
	k.kubectl("delete", "pods", "--all", "--wait=false") // no garbage collector runs
	accepted(root, needed[1], needed[2], "image=f")
	k.awaitImages("f f f")
	k.setReady(true, 1, 2)
	refused(0)
}

// TestChartUpgradeFromTheLastRelease checks that the API server accepts the change of the StatefulSet, whose claim template is immutable, with
// both ways in which Helm applies it. With --reuse-values, the newer values are missing.
func TestChartUpgradeFromTheLastRelease(t *testing.T) {
	binary, root, old := helmBinary(t), moduleRoot(t), t.TempDir()
	run(t, root, "git", "archive", "--output", filepath.Join(old, "source.tar"), cluster.LastRelease.Commit, "deploy")
	run(t, old, "tar", "-xf", "source.tar")
	k := startKubernetes(t)
	for _, serverSide := range []string{"true", "false"} {
		name := "server-side-" + serverSide
		upgrade := func(source, values string) (uid, image string) {
			run(t, "", binary, "upgrade", "--install", "--reuse-values", "--server-side="+serverSide, name, filepath.Join(source, chartFolder),
				"--kubeconfig", k.config, "--namespace", chartNamespace, "--set", values)
			uid, image, _ = strings.Cut(k.kubectl("get", "statefulset", name, "--output=jsonpath={.metadata.uid} {..image}"), " ")
			return uid, image
		}
		before, _ := upgrade(old, needed[1]+","+needed[2]+",image=old,workers.count=1")
		after, image := upgrade(root, "image=new")
		if after != before || image != "new" {
			t.Errorf("%s: the StatefulSet %s became %s, with the image %s", name, before, after, image)
		}
	}
}

// awaitImages waits until the controller has seen the newest StatefulSet, and the pods 0, 1 and 2 have these images.
func (k *kubernetes) awaitImages(want string) {
	k.t.Helper()
	k.await("pods with the images "+want, func() error {
		generations := k.kubectl("get", "statefulset", chartRelease, "--output=jsonpath={.metadata.generation} {.status.observedGeneration}")
		if newest, seen, _ := strings.Cut(generations, " "); newest != seen {
			return fmt.Errorf("the controller has seen generation %q of %s", seen, newest)
		}
		if got := k.kubectl("get", "pods", "--output=jsonpath={.items[*].spec.containers[0].image}"); got != want {
			return fmt.Errorf("they have %q", got)
		}
		return nil
	})
}
