//go:build release

package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/port"
)

// bundle is the path of the CA bundle in an image.
const bundle = "/etc/ssl/certs/ca-certificates.crt"

// TestContainer builds the image with the binary of the release, and runs a node in it.
func TestContainer(t *testing.T) {
	archive := built(t, *dist, ".tar.gz")
	if os.Getuid() != 0 {
		t.Fatal("running a container without an engine needs root")
	}
	root, dir := moduleRoot(t), t.TempDir()
	if _, err := exec.LookPath("buildah"); err != nil {
		run(t, root, "test/tools/apt.sh", "buildah")
	}
	// Use the storage driver vfs. With the driver overlay, a multi-stage build leaves a mount behind.
	buildah := func(args ...string) []string {
		return append([]string{"buildah", "--storage-driver", "vfs", "--root", filepath.Join(dir, "storage"), "--runroot", filepath.Join(dir, "run")}, args...)
	}
	run(t, dir, "tar", "-xf", archive, "--strip-components=1")
	// build builds an image, and returns a container of that image. It checks that the image's CA bundle equals the file in the first argument.
	build := func(cas string, args ...string) string {
		run(t, root, buildah(append(append([]string{"build", "--pull=never", "--isolation", "chroot", "--format", "docker"}, args...),
			"--file", "deploy/container/Containerfile", "--tag", "floeberg", dir)...)...)
		container := run(t, root, buildah("from", "--pull=never", "floeberg")...)
		t.Cleanup(func() { run(t, root, buildah("rm", container)...) })
		run(t, dir, "cmp", cas, run(t, root, buildah("mount", container)...)+bundle)
		return container
	}
	run(t, dir, "./floeberg", "cert", "ca", "--out", "own")
	run(t, dir, "cp", "own/ca.crt", "own/ca-certificates.crt")
	build("own/ca.crt", "--build-context", "certs="+filepath.Join(dir, "own"))

	// The test uses no registry. In place of Alpine, it makes an image that has only the CA bundle, which is the only file that the build copies from
	// Alpine.
	run(t, dir, "./floeberg", "cert", "ca", "--out", "public")
	alpine := run(t, dir, buildah("from", "scratch")...)
	run(t, dir, buildah("copy", alpine, "public/ca.crt", bundle)...)
	run(t, dir, buildah("commit", "--rm", alpine, "docker.io/library/alpine:3")...)
	container := build("public/ca.crt")

	address := port.Address(t)
	inside := func(args ...string) *exec.Cmd {
		all := buildah(append([]string{
			"run", "--isolation", "chroot", "--env", "FLOEBERG_HTTP_LISTEN=" + address, "--env", "FLOEBERG_ADDR=http://" + address,
			"--env", "FLOEBERG_CLUSTER_LISTEN=" + port.Address(t), "--env", "FLOEBERG_GOSSIP_LISTEN=" + port.Address(t), container, "--", "/usr/bin/floeberg",
		}, args...)...)
		return exec.Command(all[0], all[1:]...)
	}
	serve(t, inside("serve"), func() error { return says(inside("cluster", "ready").CombinedOutput()) })
}
