package conformance_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/network"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// The hosts of an installation. Its three machines come first.
const (
	machineCount = 3
	clientHost   = 3
	storeHost    = 4
	nobody       = -1
)

// The one address of docs/install.md.
const catalogName, catalogAddress = "catalog.example.com", "10.0.0.10"

// standIns replace the commands of the page that need a package mirror, SSH or systemd.
const standIns = `apt() { mkdir /etc/haproxy /etc/keepalived; }
scp() { local to=${*: -1}; to=${to#root@}; cp "${@:1:$#-1}" "$SITE/${to/:/}"; }
systemctl() { :; }
`

// installation has the machines of docs/install.md, each in its own network namespace and with its own /etc.
type installation struct {
	t       *testing.T
	folder  string
	network *network.Network
	store   *minioserver.Server
	haproxy [machineCount]*exec.Cmd
	// key is the one that the page creates for a client.
	key string
}

// install follows docs/install.md from the certificates to the first row.
func install(t *testing.T) *installation {
	t.Helper()
	s := &installation{t: t, folder: t.TempDir(), network: network.StartEthernet(t, storeHost+1)}
	s.prepareHosts()
	s.startStore()
	own := strings.NewReplacer(
		"\nsts-role", "\n#sts-role", "#endpoint", "endpoint", "#sts-endpoint", "sts-endpoint", "eu-central-1", s.store.Region,
		"https://minio.example.com", "http://"+s.network.Host(storeHost).Address(), "_ID=…", "_ID="+s.store.AccessKey, "_KEY=…", "_KEY="+s.store.SecretKey,
		"/usr/share/floeberg", s.at("share"), "python3 -m venv", "ln -s "+filepath.Dir(filepath.Dir(environment(t, "pyiceberg"))))
	var printed string
	for _, b := range manual.Blocks(t, "install.md", "")[1:] { // the first one installs the package
		text := strings.Replace(own.Replace(b.Text), "fb_…", s.key, 1)
		switch {
		case b.Language == "toml":
			s.write("client-home/floeberg.toml", text)
		case b.Language == "":
			s.paste(clientHost, "cat >>environment <<EOF\n"+text+"EOF")
		case strings.Contains(b.Intro, "On each machine"):
			for i := range machineCount {
				s.paste(i, text)
				s.startServices(i, text)
			}
		case strings.Contains(text, "floeberg cluster status"), strings.Contains(text, "floeberg cluster ready"):
			await.Success(t, text, func() error { _, err := s.try(clientHost, text); return err })
			s.awaitNodes()
		case strings.Contains(text, "remote-signing"): // this store makes temporary credentials
		default:
			printed += s.paste(clientHost, text)
			s.key = regexp.MustCompile(`fb_\S{16,}`).FindString(printed)
		}
	}
	if !regexp.MustCompile(`(?s)clients get +temporary credentials.*purge delay +7d\nmaintenance +all\n.*\[\{'name': 'growler'\}\]\n$`).MatchString(printed) {
		t.Fatalf("the page printed:\n%s", printed)
	}
	return s
}

func (s *installation) check(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *installation) at(name string) string { return filepath.Join(s.folder, name) }

func (s *installation) write(name, text string) {
	s.t.Helper()
	s.check(os.MkdirAll(filepath.Dir(s.at(name)), 0o755), os.WriteFile(s.at(name), []byte(text), 0o644))
}

func (s *installation) read(path string) string {
	s.t.Helper()
	text, err := os.ReadFile(path)
	s.check(err)
	return string(text)
}

// prepareHosts creates the files of the package, and the users and names of the hosts.
func (s *installation) prepareHosts() {
	s.t.Helper()
	program, errProgram := cluster.Binary()
	name, errName := os.Hostname()
	s.check(errProgram, errName, os.Mkdir(s.at("bin"), 0o700), os.Mkdir(s.at("client-home"), 0o700), os.Symlink(program, s.at("bin/floeberg")))
	s.write("share/haproxy.cfg", s.read("../../deploy/haproxy/haproxy.cfg"))
	s.write("share/keepalived.conf", strings.Replace(s.read("../../deploy/keepalived/keepalived.conf"), "eth0", network.Interface, 1))
	s.write("hosts", fmt.Sprintf("127.0.0.1 localhost %s\n%s %s\n", name, catalogAddress, catalogName))
	for i := range machineCount {
		etc := s.network.Host(i).Address() + "/etc/"
		s.write(etc+"passwd", "root:x:0:0::/:\nfloeberg:x:901:901::/:\nhaproxy:x:902:902::/:\nnobody:x:65534:65534::/:\n")
		s.write(etc+"group", "root:x:0:\nfloeberg:x:901:\nhaproxy:x:902:\nnogroup:x:65534:\n")
		s.write(etc+"floeberg/floeberg.toml", "")
	}
}

// startStore starts MinIO with the buckets of the page, on port 9000 of its host.
func (s *installation) startStore() {
	s.t.Helper()
	s.store = minioserver.Start(s.t, "lake", "lake-snapshots")
	listener, errListen := s.network.Host(storeHost).Listen(9000)
	target, errURL := url.Parse(s.store.Endpoint)
	s.check(errListen, errURL)
	server := &http.Server{Handler: httputil.NewSingleHostReverseProxy(target), ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // returns when the server is closed
	s.t.Cleanup(func() { _ = server.Close() })
}

// command returns a script that runs on a host, with the variables that earlier scripts have exported there.
func (s *installation) command(host int, script string, args ...string) *exec.Cmd {
	h := s.network.Host(host)
	home, mount := s.at(h.Address()), "etc /etc"
	if host == clientHost {
		home, mount = s.at("client-home"), `"$SITE/hosts" /etc/hosts`
	}
	script = "mount --bind " + mount + "\n[ ! -e .exported ] || . ./.exported\n" + standIns + script
	cmd := exec.Command("nsenter", append([]string{"--net=" + h.Namespace(), "unshare", "--mount", "bash", "-euc", script, "bash"}, args...)...)
	cmd.Dir = home
	cmd.Env = []string{
		"HOME=" + home, "TMPDIR=" + home, "SITE=" + s.folder, "PATH=" + s.at("bin") + ":" + os.Getenv("PATH"),
		"AWS_EC2_METADATA_DISABLED=true", "PIP_NO_INDEX=1", "PYTHONDONTWRITEBYTECODE=1",
	}
	return cmd
}

// try runs a script on a host, and returns its standard output.
func (s *installation) try(host int, script string) (string, error) {
	var stderr output.Buffer
	cmd := s.command(host, script+"\nexport -p >.exported")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s\n%w\n%s%s", script, err, out, stderr.String())
	}
	return string(out), err
}

func (s *installation) paste(host int, script string) string {
	s.t.Helper()
	out, err := s.try(host, script)
	s.check(err)
	return out
}

// startServices starts the programs that a script has asked systemd for.
func (s *installation) startServices(machine int, script string) {
	s.t.Helper()
	if strings.Contains(script, "systemctl enable --now floeberg") {
		s.start(machine, "floeberg", `set -a; . /etc/floeberg/environment; exec floeberg serve --config /etc/floeberg/floeberg.toml --data-dir "$HOME/data"`)
	}
	if strings.Contains(script, "systemctl restart haproxy keepalived") {
		s.startHAProxy(machine)
		s.start(machine, "keepalived", `exec "$1" --dont-fork --vrrp --log-console --no-syslog --pid "$HOME/1.pid" --vrrp_pid "$HOME/2.pid" -f /etc/keepalived/keepalived.conf`,
			tool(s.t, "keepalived.sh"))
	}
}

func (s *installation) startHAProxy(machine int) {
	s.t.Helper()
	s.haproxy[machine] = s.start(machine, "HAProxy", `exec "$1" -W -db -f /etc/haproxy/haproxy.cfg`, tool(s.t, "haproxy.sh"))
}

func (s *installation) start(host int, name, script string, args ...string) *exec.Cmd {
	s.t.Helper()
	cmd := s.command(host, script, args...)
	startProgram(s.t, name+" on "+s.network.Host(host).Address(), cmd)
	return cmd
}

// awaitNodes waits until the cluster can lose a node.
func (s *installation) awaitNodes() {
	s.t.Helper()
	await.Success(s.t, "three healthy nodes", func() error {
		out, err := s.try(clientHost, "floeberg cluster status --output json")
		if err == nil && (strings.Count(out, `"health": "healthy"`) != machineCount || !strings.Contains(out, `"failure_tolerance": 1`)) {
			err = errors.New(out)
		}
		return err
	})
}

// awaitHolder returns the machine with the address, once there is exactly one and it is not the excluded one.
func (s *installation) awaitHolder(excluded int) (holder int) {
	s.t.Helper()
	await.Success(s.t, "one machine to hold the address", func() error {
		var holders []int
		for i := range machineCount {
			if strings.Contains(s.paste(i, "cat /proc/net/fib_trie"), " "+catalogAddress+"\n") {
				holders, holder = append(holders, i), i
			}
		}
		if len(holders) != 1 || holder == excluded {
			return fmt.Errorf("the machines %v hold it", holders)
		}
		return nil
	})
	return holder
}

// client returns a client of the one address, on the clients' host.
func (s *installation) client() *client.Client {
	s.t.Helper()
	trusted := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	trusted.RootCAs.AppendCertsFromPEM([]byte(s.read(s.at("client-home/ca/ca.crt"))))
	dial := func(ctx context.Context, kind, _ string) (net.Conn, error) {
		return s.network.Host(clientHost).Dial(ctx, kind, catalogAddress+":443")
	}
	return client.New(client.Options{
		URLs: []string{"https://" + catalogName}, Token: s.key, HTTP: &http.Client{Transport: &http.Transport{DialContext: dial, TLSClientConfig: trusted}},
	})
}
