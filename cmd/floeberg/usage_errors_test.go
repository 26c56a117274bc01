package main

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/install/check"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// privateStore is S3 behind a private CA, with the buckets lake and backups.
type privateStore struct {
	*s3server.Server
	url, ca string
}

func startPrivateStore(t *testing.T) *privateStore {
	t.Helper()
	s := &privateStore{Server: s3server.Start(t)}
	s.CreateBucket(t, "lake")
	s.CreateBucket(t, "backups")
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Address()})
	proxy.Transport = &http.Transport{DisableKeepAlives: true} // The online check closes the connection of its upload, and a proxy would keep it.
	front := httptest.NewUnstartedServer(proxy)
	front.Config.ErrorLog = log.New(io.Discard, "", 0)
	front.StartTLS()
	t.Cleanup(front.Close)
	s.url, s.ca = front.URL, privateFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw})))
	return s
}

func (s *privateStore) flags(more ...string) []string {
	return append([]string{"--s3-endpoint", s.url, "--s3-ca", s.ca, "--s3-region", s.Region, "--s3-access-key-id", s.AccessKey, "--s3-secret-access-key", s.SecretKey}, more...)
}

func privateFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// wantSaid runs a command line that must end with a code and print a text.
func wantSaid(t *testing.T, code int, text string, args ...string) {
	t.Helper()
	if got, stdout, stderr := command(t, args...); got != code || !strings.Contains(stdout+stderr, text) {
		t.Errorf("want exit code %d and %q, got %d: %s%s", code, text, got, stdout, stderr)
	}
}

func wantChecked(t *testing.T, code int, text string, flags ...string) {
	t.Helper()
	wantSaid(t, code, text, slices.Concat([]string{"config", "check", "--config", privateFile(t, "")}, newLoneNode(t, t.TempDir()).serve[1:], flags)...)
}

func (p *process) awaitLogged(t *testing.T, text string) {
	t.Helper()
	await.True(t, text, func() bool { return strings.Contains(p.stderr.String(), text) })
}

// newCertificate returns a directory with a CA in ca, and a certificate for the node n1.
func newCertificate(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	wantSaid(t, exitDone, "", "cert", "ca", "--out", dir+"/ca")
	wantSaid(t, exitDone, "", "cert", "node", "--ca", dir+"/ca", "--id", "n1", "--host", "127.0.0.1", "--out", dir)
	return dir
}

// Each typical mistake of a manual installation is named with its fix.
func TestInstallationErrors(t *testing.T) {
	t.Parallel()
	store := startPrivateStore(t)
	online := func(more ...string) []string {
		return store.flags(append([]string{"--online", "--warehouse", "s3://lake/wh"}, more...)...)
	}
	// pair starts two new nodes. The second has further flags.
	pair := func(t *testing.T, flags ...string) (first, second *process) {
		a, b := port.Address(t), port.Address(t)
		both := []string{"--bootstrap-expect", "2", "--join", a + "," + b, "--gossip-key", base64.StdEncoding.EncodeToString(make([]byte, 16))}
		return launch(t, slices.Concat(newLoneNode(t, t.TempDir()).serve, both, []string{"--gossip-listen", a})...),
			launch(t, slices.Concat(newLoneNode(t, t.TempDir()).serve, both, []string{"--gossip-listen", b, "--node-id", "n2"}, flags)...)
	}
	for name, try := range map[string]func(*testing.T){
		"a setting at the end of the file": func(t *testing.T) {
			wantChecked(t, exitUsage, "above", "--config", privateFile(t, "[gossip]\nbootstrap-expect = 3"))
		},
		"listening on all addresses": func(t *testing.T) {
			wantChecked(t, exitUsage, "http-advertise: is required", "--http-listen", "0.0.0.0:8181")
		},
		"an endpoint without a scheme": func(t *testing.T) { wantChecked(t, exitUsage, "https://", "--s3-endpoint", "minio:9000") },
		"a closed cluster port": func(t *testing.T) {
			closed := port.Address(t)
			first, _ := pair(t, "--cluster-advertise", closed)
			first.awaitLogged(t, "n2 is seen but does not respond on "+closed)
		},
		"a client without the CA": func(t *testing.T) {
			wantSaid(t, exitFailed, "SSL_CERT_FILE", "cluster", "status", "--addr", store.url, "--key", testKey)
		},
		"no chown": func(t *testing.T) {
			if os.Geteuid() != 0 {
				t.Skip("only root can act as another user")
			}
			if found := check.Readable(t.Context(), "nobody", []string{"/bin/sh", store.ca}); !strings.Contains(fmt.Sprint(found), "chown nobody "+store.ca) {
				t.Error(found)
			}
		},
		"a wrong S3 secret": func(t *testing.T) {
			wantChecked(t, exitDone, "credentials were not tested: add --online", store.flags("--s3-secret-access-key", "wrong")...)
			wantChecked(t, exitFailed, "correct the secret access key", online("--s3-secret-access-key", "wrong")...)
		},
		"a gossip key for each machine": func(t *testing.T) {
			_, second := pair(t, "--gossip-key", base64.StdEncoding.EncodeToString(make([]byte, 32)))
			second.awaitLogged(t, "give all nodes the same --gossip-key")
			second.end(t, syscall.SIGTERM)
			launch(t, second.Args[1:len(second.Args)-2]...).awaitLogged(t, "node belongs to a cluster")
		},
		"a store with a private CA": func(t *testing.T) {
			wantChecked(t, exitFailed, "unknown authority; set s3-ca", online("--s3-ca", "")...)
			wantChecked(t, exitDone, "have passed", online()...)
		},
		"no bootstrap-expect": func(t *testing.T) {
			launch(t, append(newLoneNode(t, t.TempDir()).serve, "--join", port.Address(t))...).awaitLogged(t, "set --bootstrap-expect")
		},
		"one node id": func(t *testing.T) {
			first, second := pair(t, "--node-id", "n1")
			first.awaitLogged(t, "the same --node-id n1: give each")
			second.awaitLogged(t, "the same --node-id n1: give each")
		},
		"started before it was configured": func(t *testing.T) {
			n := newLoneNode(t, t.TempDir())
			n.start(t).end(t, syscall.SIGTERM)
			renamed := launch(t, append(n.serve, "--node-id", "n2")...)
			renamed.awaitLogged(t, "move that directory away")
			renamed.exit(t)
			n.start(t, store.flags("--warehouse", "s3://lake/late", "--bootstrap-expect", "3", "--join", port.Address(t))...).awaitLogged(t, "follows --warehouse")
			(&served{url: n.url}).says(t, exitDone, "cluster status", "move its data directory away")
		},
		"a mistyped bucket": func(t *testing.T) {
			wantChecked(t, exitFailed, "s3://lkae: the bucket does not exist; create it, or correct", online("--snapshot-store", "s3://lkae")...)
			n := newLoneNode(t, t.TempDir())
			mistyped := n.start(t, store.flags("--warehouse", "s3://lkae/wh")...)
			n.want(t, http.StatusOK, "POST", "/v1/default/namespaces", `{"namespace":["a"]}`)
			mistyped.end(t, syscall.SIGTERM)
			n.start(t, store.flags("--warehouse", "s3://lake/corrected")...).awaitLogged(t, "follows --warehouse")
			(&served{url: n.url}).newTable(t, "a", "t")
		},
		"the company's certificate in tls": func(t *testing.T) {
			own, company := newCertificate(t), newCertificate(t)
			with := func(dir string, more ...string) []string {
				return append(more, "--cluster-ca", own+"/ca/ca.crt", "--cluster-cert", own+"/node.crt", "--cluster-key", own+"/node.key",
					"--tls-cert", dir+"/node.crt", "--tls-key", dir+"/node.key")
			}
			wantChecked(t, exitDone, "are valid", with(own, "--proxy-name", "catalog")...)
			wantChecked(t, exitFailed, "into proxy.cert", with(company, "--proxy-name", "catalog")...)
			wantChecked(t, exitDone, "unless you use another load balancer", with(company)...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			try(t)
		})
	}
}

func TestStoreWithPrivateCA(t *testing.T) {
	t.Parallel()
	store := startPrivateStore(t)
	secretKey := t.TempDir() + "/secret.key"
	wantSaid(t, exitDone, "", "secret", "keygen", "--out", secretKey)
	n, node := serveAsProcess(t, store.flags("--warehouse", "s3://lake/wh", "--snapshot-store", "s3://backups", "--secret-key", secretKey, "--worker-memory-mb", "0")...)
	launchCommand(t, exec.Command("env", "AWS_ACCESS_KEY_ID="+store.AccessKey, "AWS_SECRET_ACCESS_KEY="+store.SecretKey, "AWS_EC2_METADATA_DISABLED=true",
		node.Path, "worker", "--addr", n.url, "--key", testKey))
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table maintain a.t --only orphans")
	var made management.Backup
	n.asJSON(t, &made, "backup", "create")
	wantSaid(t, exitDone, made.ID, append([]string{"backup", "list"}, store.flags("--from", "s3://backups")...)...)
	key := privateFile(t, fmt.Sprintf(`{"access_key_id":%q,"secret_access_key":%q}`, store.AccessKey, store.SecretKey))
	n.run(t, exitDone, "warehouse", "create", "second", "--root", "s3://lake/second", "--endpoint", store.url, "--region", store.Region, "--credentials", key)
	wantChecked(t, exitFailed, "seems to have no STS", store.flags("--online", "--warehouse", "s3://lake/wh", "--s3-sts-endpoint", store.url)...)
}

func TestOnlineCheckRecognizesNodes(t *testing.T) {
	t.Parallel()
	n := newLoneNode(t, t.TempDir())
	n.start(t)
	online := slices.Concat([]string{"config", "check", "--online", "--config", privateFile(t, "")}, n.serve[1:], []string{"--join", port.Address(t)})
	if code, stdout, stderr := command(t, online...); code != exitDone || strings.Contains(stdout, "warning") {
		t.Errorf("with the running node's settings: exit code %d: %s%s", code, stdout, stderr)
	}
	wantSaid(t, exitDone, "the port is in use", append(online, "--node-id", "n2")...)

	moved := strings.Split(strings.ReplaceAll(strings.Join(online, "\n"), "127.0.0.1:", "127.0.0.2:"), "\n")
	moved[len(moved)-1] = online[len(online)-1]
	wantSaid(t, exitFailed, "the node at 127.0.0.1 also has the id n1", moved...)
	wantSaid(t, exitDone, "have passed", append(moved, "--node-id", "n2")...)
}
