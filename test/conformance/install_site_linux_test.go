//go:build engines

package conformance_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/machine"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/network"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// Host numbers in an installation's network. The cluster's machines use the numbers below the constant workstation.
const (
	workstation = 7
	storeHost   = 8
	nobody      = -1
)

// The example values of docs/install.md.
const catalogName, virtualIP, recoveryFile = "catalog.example.com", "10.0.0.10", "floeberg-recovery.json"

// companyCertificates is a script that creates a company's CA, and certificates for its store and its catalog.
const companyCertificates = `cd "$SITE"
new() { openssl req -x509 -newkey rsa:2048 -nodes -days 90 -keyout "$1.key" -out "$1.crt" -subj "/CN=$1" "${@:2}"; }
new company-ca -addext keyUsage=keyCertSign
for name in s3 catalog; do
	new $name -CA company-ca.crt -CAkey company-ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:$name.example.com
done
cat company-ca.crt >system.crt`

// enterWorkstation gives a shell the company's host names and CA, and the variables that earlier scripts have exported.
const enterWorkstation = `mount --bind "$SITE/hosts" /etc/hosts
mount --bind "$SITE/system.crt" /etc/ssl/certs/ca-certificates.crt
[ ! -e .exported ] || . ./.exported
cd ~
`

// installation is a company's network with machines, a store and a workstation.
type installation struct {
	t        *testing.T
	dir, deb string
	network  *network.Network
	store    *minioserver.Server
	// machines has the machines that are not lost, by host.
	machines map[int]*machine.Machine
	// key is the client's API key, created as the manual describes. It is not an admin key.
	key string
	// Each writer has its own table. Each of these tables must contain exactly the values in the field rows.
	writers map[string]appender
	rows    []string
}

// newInstallation returns an installation with three machines. The floeberg package is installed on them, but not configured.
func newInstallation(t *testing.T) *installation {
	t.Helper()
	store := minioserver.Start(t, "lake", "lake-backups")
	s := newInstallationOn(t, store.Endpoint, store.AccessKey, store.SecretKey)
	s.store = store
	for host := range 3 {
		s.startMachine(host)
	}
	return s
}

// newInstallationOn returns a site without machines. The store must have the buckets that the manual names.
func newInstallationOn(t *testing.T, endpoint, accessKey, secretKey string) *installation {
	t.Helper()
	s := &installation{t: t, dir: t.TempDir(), machines: map[int]*machine.Machine{}, writers: map[string]appender{}}
	python := environment(t, "pyiceberg")
	s.network = network.StartEthernet(t, storeHost+1)
	binary, errBinary := cluster.Binary()
	name, errName := os.Hostname()
	s.check(errBinary, errName, os.Mkdir(s.at("bin"), 0o700), os.Mkdir(s.at("home"), 0o700),
		os.Symlink(binary, s.at("bin/floeberg")), os.Symlink(filepath.Dir(filepath.Dir(python)), s.at("home/client")))
	s.deb = tool(t, "deb.sh", binary, s.dir)
	s.write("hosts", fmt.Sprintf("127.0.0.1 localhost %s\n%s %s\n%s s3.example.com\n", name, virtualIP, catalogName, s.network.Host(storeHost).Address()))
	s.write("system.crt", "")
	s.paste(companyCertificates)
	s.write("key.json", fmt.Sprintf(`{"access_key_id": %q, "secret_access_key": %q}`, accessKey, secretKey))
	s.publish(443, endpoint)
	return s
}

func (s *installation) check(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *installation) at(name string) string { return filepath.Join(s.dir, name) }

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

// publish exposes one of the test's servers on a port of s3.example.com, behind the company's certificate.
func (s *installation) publish(port int, address string) {
	s.t.Helper()
	listener, errListen := s.network.Host(storeHost).Listen(port)
	target, errURL := url.Parse(address)
	s.check(errListen, errURL)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	server := &http.Server{Handler: proxy, ReadHeaderTimeout: time.Minute, ErrorLog: proxy.ErrorLog, Protocols: new(http.Protocols)}
	server.Protocols.SetHTTP1(true)
	go func() { _ = server.ServeTLS(listener, s.at("s3.crt"), s.at("s3.key")) }() // returns when the server is closed
	s.t.Cleanup(func() { _ = server.Close() })
}

// startMachine boots a new machine, and installs the package. The machine does not trust the company's CA.
func (s *installation) startMachine(host int) *machine.Machine {
	s.t.Helper()
	m := machine.Start(s.t, s.network.Host(host), fmt.Sprint("node", host+1))
	s.machines[host] = m
	m.Upload(s.deb, s.at("hosts"))
	m.Run("install -m 0644 hosts /etc\n" + s.step("install.md", "apt install").Text + "rm hosts *.deb")
	return m
}

// uploadInput copies to a machine the files that init's flags refer to.
func (s *installation) uploadInput(m *machine.Machine) {
	s.t.Helper()
	m.Upload(s.at("key.json"), s.at("company-ca.crt"), s.at("catalog.crt"), s.at("catalog.key"))
}

// lose shuts machines down permanently.
func (s *installation) lose(hosts ...int) {
	s.t.Helper()
	for _, host := range hosts {
		s.machines[host].PowerOff()
		delete(s.machines, host)
	}
}

func (s *installation) hosts() []int { return slices.Sorted(maps.Keys(s.machines)) }

// step searches a page of the manual, and returns the first code block that contains text.
func (s *installation) step(page, text string) manual.Block {
	s.t.Helper()
	blocks := manual.Blocks(s.t, page, "")
	i := slices.IndexFunc(blocks, func(b manual.Block) bool { return strings.Contains(b.Text, text) })
	if i < 0 {
		s.t.Fatalf("docs/%s has no block with %q", page, text)
	}
	return blocks[i]
}

// follow runs a code block from the manual in a shell, and checks that it prints what the manual shows.
func (s *installation) follow(shell func(string) string, b manual.Block) string {
	s.t.Helper()
	began := time.Now()
	printed := shell(b.Text)
	s.t.Logf("%s: %s\n%s", time.Since(began).Round(time.Millisecond), b.Text, printed)
	if line := b.Missing(printed); line != "" {
		s.t.Fatalf("the output lacks %q", line)
	}
	return printed
}

// command returns a command that runs the script on the workstation.
func (s *installation) command(script string, args ...string) *exec.Cmd {
	cmd := exec.Command("nsenter", append([]string{
		"--net=" + s.network.Host(workstation).Namespace(), "unshare", "--mount", "bash", "-euc", enterWorkstation + script, "bash",
	}, args...)...)
	cmd.Dir = s.at("home")
	cmd.Env = []string{
		"HOME=" + cmd.Dir, "TMPDIR=" + cmd.Dir, "SITE=" + s.dir, "PATH=" + s.at("bin") + ":" + os.Getenv("PATH"),
		"AWS_EC2_METADATA_DISABLED=true", "PIP_NO_INDEX=1", "PIP_QUIET=1", "PYTHONDONTWRITEBYTECODE=1",
	}
	return cmd
}

// try runs a script on the workstation, and returns its standard output.
func (s *installation) try(script string) (string, error) {
	var stderr output.Buffer
	cmd := s.command(script + "\nexport -p >~/.exporting; mv ~/.exporting ~/.exported")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s\n%w\n%s%s", script, err, out, stderr.String())
	}
	return string(out), err
}

func (s *installation) paste(script string) string {
	s.t.Helper()
	out, err := s.try(script)
	s.check(err)
	return out
}

// poll is like await.Success for checks that start processes. It pauses between the checks, to leave CPU time for other
// tests.
func (s *installation) poll(what string, holds func() error) {
	s.t.Helper()
	pace := time.Tick(500 * time.Millisecond)
	await.Success(s.t, what, func() error {
		err := holds()
		if err != nil {
			<-pace
		}
		return err
	})
}

// awaitNodes waits until the nodes are healthy and the cluster can tolerate the loss of one node. If the installation has only one machine, a
// healthy node is enough.
func (s *installation) awaitNodes() {
	s.t.Helper()
	nodes := min(len(s.machines), 3)
	s.poll("healthy nodes", func() error {
		out, err := s.try("floeberg cluster status --output json")
		if err == nil && (strings.Count(out, `"health": "healthy"`) != nodes || !strings.Contains(out, fmt.Sprint(`"failure_tolerance": `, nodes/2))) {
			err = errors.New(out)
		}
		return err
	})
}

// awaitHolder waits until exactly one host holds the virtual IP, and returns that host. It keeps waiting while the
// excluded host is the holder.
func (s *installation) awaitHolder(excluded int) (holder int) {
	s.t.Helper()
	await.Success(s.t, "one machine to hold the virtual IP", func() error {
		var holders []int
		for host, m := range s.machines {
			if strings.Contains(s.read(m.Path("/proc/1/net/fib_trie")), " "+virtualIP+"\n") {
				holders, holder = append(holders, host), host
			}
		}
		if len(holders) != 1 || holder == excluded {
			return fmt.Errorf("the hosts %v hold it", holders)
		}
		return nil
	})
	return holder
}

// client returns a client of the virtual IP, on the workstation.
func (s *installation) client() *client.Client {
	s.t.Helper()
	return s.clientWith(&http.Transport{}, s.read(s.at("home/ca.crt"))+s.read(s.at("company-ca.crt")))
}

// clientWith returns a client that trusts only the CAs in a PEM text.
func (s *installation) clientWith(transport *http.Transport, cas string) *client.Client {
	s.route(transport, cas, workstation, virtualIP+":443")
	return client.New(client.Options{
		URLs: []string{"https://" + catalogName}, Token: s.key, HTTP: &http.Client{Transport: transport},
	})
}

// route makes a transport connect from a host to an address, and trust only the CAs in a PEM text.
func (s *installation) route(transport *http.Transport, cas string, from int, address string) {
	trusted := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	trusted.RootCAs.AppendCertsFromPEM([]byte(cas))
	transport.TLSClientConfig = trusted
	transport.DialContext = func(ctx context.Context, kind, _ string) (net.Conn, error) {
		return s.network.Host(from).Dial(ctx, kind, address)
	}
}
