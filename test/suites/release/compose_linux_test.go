package release

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/network"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// service is a service in the output of "docker-compose config".
type service struct {
	Image string
	Build *struct {
		AdditionalContexts map[string]string `json:"additional_contexts"`
	}
	Entrypoint  []string
	Environment map[string]string
	Healthcheck struct{ Test []string }
	Volumes     []struct{ Type, Source, Target string }
	ReadOnly    bool `json:"read_only"`

	root string // the folder with the image's files
	host *network.Host
	cmd  *exec.Cmd
}

// commands are those of the images, for the services without an entrypoint.
var commands = map[string][]string{
	"node1": {"/usr/bin/floeberg", "serve"}, "node2": {"/usr/bin/floeberg", "serve"}, "node3": {"/usr/bin/floeberg", "serve"},
	"prometheus": {"prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"},
}

// TestCompose follows the manual with a "docker" that can only check the file. Without a container engine, it then runs the
// commands of the services with their environment, files and health checks, each on its own host.
func TestCompose(t *testing.T) {
	archive := built(t, *dist, ".tar.gz")
	root := moduleRoot(t)
	compose := run(t, root, "test/tools/compose.sh")
	var file struct{ Services map[string]*service }
	examples := manual.Blocks(t, "kubernetes.md", "## Containers")
	folder := filepath.Join(t.TempDir(), "checkout")
	run(t, root, "git", "clone", "--quiet", ".", folder)
	config := run(t, folder, "bash", "-euc", `docker() { "`+compose+`" config --format json; }`+"\n"+examples[1].Text)
	if err := json.Unmarshal([]byte(config), &file); err != nil {
		t.Fatal(err)
	}
	builders := map[string]string{}
	for name, s := range file.Services {
		if s.Build == nil {
			continue
		}
		tag := cmp.Or(s.Image, "floeberg-"+name) // Compose's default
		if other := builders[tag]; other != "" {
			t.Errorf("%s and %s both build %s, which fails if they do it at once", name, other, tag)
		}
		builders[tag] = name
		if len(s.Build.AdditionalContexts) > 0 {
			t.Errorf("%s needs folders of the host: %v", name, s.Build.AdditionalContexts)
		}
	}

	image := debian(t).root
	packages := t.TempDir()
	run(t, root, "test/tools/apt.sh", "--unpack", packages, "haproxy", "liblua5.3-0", "libopentracing-c-wrapper0", "libopentracing1", "busybox-static")
	run(t, packages, "cp", "-r", "usr", image)
	run(t, packages, "cp", "bin/busybox", filepath.Join(image, "usr/bin/wget"))
	run(t, image, "cp", run(t, root, "test/tools/s3server.sh"), filepath.Join(run(t, root, "test/tools/prometheus.sh"), "prometheus"), "usr/bin")
	run(t, image, "tar", "-xf", archive, "-C", "usr/bin", "--strip-components=1")

	order := []string{"s3", "node1", "node2", "node3", "haproxy", "prometheus"}
	hosts := network.Start(t, len(order)+1)
	addresses := map[string]net.IP{}
	for i, name := range order {
		addresses[name+"."] = net.ParseIP(hosts.Host(i).Address())
	}
	serveNames(t, hosts.Host(len(order)), addresses)
	if err := os.WriteFile(filepath.Join(image, "etc/resolv.conf"), []byte("nameserver "+hosts.Host(len(order)).Address()+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for i, name := range order {
		s := file.Services[name]
		s.root, s.host = image, hosts.Host(i)
		s.start(t, name)
	}
	for _, name := range order {
		file.Services[name].await(t, name+" to be healthy", file.Services[name].Healthcheck.Test[1:]...)
	}
	for _, query := range []string{"query?query=count%20by(job)(up==1)==3", "rules"} {
		file.Services["prometheus"].await(t, query, "sh", "-c", "wget -q -O - 'http://127.0.0.1:9090/api/v1/"+query+"' | grep floeberg")
	}

	key := file.Services["node1"].Environment["FLOEBERG_BOOTSTRAP_KEY"]
	c := client.New(client.Options{URLs: []string{"http://127.0.0.1:8181"}, Token: key, Dial: file.Services["haproxy"].host.Dial})
	check := func(res *client.Response, err error) {
		t.Helper()
		if err != nil || res.Status != http.StatusOK {
			t.Fatalf("%v, %v", res, err)
		}
	}
	run(t, image, "cp", filepath.Join(folder, "deploy/compose/.env"), ".")
	file.Services["haproxy"].await(t, "the setting for clients", "bash", "-euc", examples[2].Text)
	check(c.CreateNamespace(t.Context(), nil, "ns"))
	check(c.CreateTable(t.Context(), "ns", "before"))
	if err := file.Services["node1"].cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	check(c.CreateTable(t.Context(), "ns", "after"))
	check(c.LoadTable(t.Context(), "ns", "before"))
}

// serveNames runs a name server on a host until the test ends.
func serveNames(t *testing.T, host *network.Host, addresses map[string]net.IP) {
	t.Helper()
	conn, err := host.ListenUDP(53)
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{PacketConn: conn, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
		answer := new(dns.Msg).SetReply(question)
		header := dns.RR_Header{Name: question.Question[0].Name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 1}
		if ip := addresses[header.Name]; ip == nil {
			answer.Rcode = dns.RcodeNameError
		} else if question.Question[0].Qtype == dns.TypeA {
			answer.Answer = []dns.RR{&dns.A{Hdr: header, A: ip}}
		}
		_ = w.WriteMsg(answer) // clients ask again
	})}
	go func() { _ = server.ActivateAndServe() }() // returns when the connection is closed
	t.Cleanup(func() { _ = conn.Close() })
}

// start runs the command of a service, with its volumes, until the test ends.
func (s *service) start(t *testing.T, name string) {
	t.Helper()
	// The floeberg image has a user and a folder for temporary files.
	user, script := "0:0", "set -eu\nmount --bind $0 $0\nmount --bind /proc $0/proc\n"
	if strings.HasPrefix(name, "node") {
		user, s.Environment["TMPDIR"] = "65532:65532", "/var/lib/floeberg"
	}
	for _, v := range s.Volumes {
		target := filepath.Join(s.root, v.Target)
		if v.Type == "volume" {
			v.Source = filepath.Join(t.TempDir(), v.Source)
			run(t, "", "install", "-d", "-o", user[:strings.Index(user, ":")], v.Source, target)
		} else {
			run(t, "", "install", "-D", "/dev/null", target)
		}
		script += fmt.Sprintf("mount --bind '%s' '%s'\n", v.Source, target)
	}
	if s.ReadOnly {
		script += "mount -o remount,ro,bind $0\n"
	}
	command := s.Entrypoint
	if command == nil {
		command = commands[name]
	}
	s.cmd = exec.Command("unshare", append([]string{"--mount", "sh", "-c", script + `exec chroot --userspec=` + user + ` $0 "$@"`, s.root}, command...)...)
	s.cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	for key, value := range s.Environment {
		s.cmd.Env = append(s.cmd.Env, key+"="+value)
	}
	var log output.Buffer
	s.cmd.Stdout, s.cmd.Stderr = &log, &log
	if err := s.host.Start(s.cmd); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = s.cmd.Process.Kill() // fails if it has ended
		_ = s.cmd.Wait()
		if t.Failed() {
			t.Logf("log of %s:\n%s", name, log.String())
		}
	})
}

// await runs a command in the container of a service until it succeeds.
func (s *service) await(t *testing.T, what string, command ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := await.Check(ctx, what, func(context.Context) error {
		var out output.Buffer
		cmd := exec.Command("chroot", append([]string{s.root}, command...)...)
		cmd.Stdout, cmd.Stderr = &out, &out
		err := s.host.Start(cmd)
		if err == nil {
			err = cmd.Wait()
		}
		return says([]byte(out.String()), err)
	})
	if err != nil {
		t.Fatal(err)
	}
}
