//go:build containers

package containers

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/box"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// These tests run no floeberg. If they fail, the cause is in the host or in test/helpers/box.

func TestBoxWithDocker(t *testing.T) {
	b := box.New(t)
	d := b.Docker()
	for _, shell := range []box.Shell{b.Shell, d.Shell} {
		shell.Run(`test -z "$(ip route show default)"; findmnt --options ro --mountpoint /proc/sys`)
	}
	for i, engine := range []string{"docker", "podman"} {
		d.Run(fmt.Sprintf("%s run --detach --pull never --publish %d:80 alpine:3 httpd -f -h /etc", engine, 8000+i))
		d.Await("the port of "+engine, fmt.Sprintf("curl -fsS -m 5 http://127.0.0.1:%d/group", 8000+i))
	}
	d.Run("docker compose version")
	d.Run("docker run --rm " + d.ClientImage() + " " + box.Python(t) + " -c 'import duckdb, pyiceberg, ssl'")
	d.StandIn("curl:1", box.Image{Binaries: []string{"curl"}, Changes: []string{"USER 99"}})
	s3 := b.S3()
	d.Run("docker run --rm curl:1 curl -fsS --aws-sigv4 aws:amz:eu-central-1:s3 --user " + s3.AccessKey + ":" + s3.SecretKey + " " + s3.Endpoint + "/lake")
}

func TestBoxWithKubernetes(t *testing.T) {
	b := box.New(t)
	k := b.Kubernetes(b.Docker())
	k.Run(`kubectl run web --expose --port 80 --overrides '{"spec": {"nodeName": "machine1"}}' --image ` + box.Busybox + " -- httpd -f -h /etc")
	const request = "curl -fsS -m 2 http://web.default.svc/group"
	k.Await("the Service", request)
	k.Await("DNS in a pod", "kubectl exec web -- wget -q -O - http://web/group")

	k.Machine("machine1").PowerOff()
	if _, err := k.Try(request); err == nil {
		t.Error("a pod responds although its machine is off")
	}
	k.Machine("machine1").PowerOn()
	k.Await("the Service after the reboot", request)
}

func TestBoxEndsWithAKilledTest(t *testing.T) {
	const childEnv = "FLOEBERG_TEST_BOX_CHILD"
	if os.Getenv(childEnv) != "" {
		b := box.New(t)
		b.Docker().Run("docker run --detach alpine:3 sleep 1000")
		fmt.Println(b.Dir)
		b.Run("sleep infinity")
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), childEnv+"=1")
	out, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := process.Start(child); err != nil {
		t.Fatal(err)
	}
	line, errRead := bufio.NewReader(out).ReadString('\n')
	dir := strings.TrimSpace(line)
	_, errDir := os.Stat(dir)
	errKill := child.Process.Kill()
	_ = child.Wait() // reports the kill
	if err := errors.Join(errRead, errDir, errKill); err != nil {
		t.Fatal(err)
	}
	// Wait until the box's directory is removed, which implies that the box's processes have exited. The cleanup removes the directory after the
	// cgroups, and removes the cgroups after their last process has exited.
	await.True(t, "the removal of "+dir, func() bool {
		_, err := os.Stat(dir)
		return errors.Is(err, os.ErrNotExist)
	})
}
