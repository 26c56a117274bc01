package app_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/config"
)

// The test uses a recognizable value for every secret setting and credential, and searches for them
// in the support data of all nodes, also in compressed files.
func TestSupportHasNoSecrets(t *testing.T) {
	t.Parallel()
	ca, files := newTestCA(t), t.TempDir()
	at := func(name string) string { return filepath.Join(files, name) }
	ca.issue(t, at("cert"), at("key"), "node")
	write(t, at("ca"), ca.pem)
	const gossip = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	set := flags{
		"bootstrap-key": adminKey, "gossip-key": gossip,
		"cluster-ca": at("ca"), "cluster-cert": at("cert"), "cluster-key": at("key"),
		"s3-access-key-id": "AKIDPLANTED", "s3-secret-access-key": "planted-s3-secret", "s3-endpoint": "http://user:planted-password@127.0.0.1:1",
		"azure-account-key": base64.StdEncoding.EncodeToString([]byte("planted-azure-account-key")), "log-level": "debug",
		"tracing-endpoint": "http://127.0.0.1:1", "tracing-headers": "Authorization=planted-tracing-header",
		"oidc-issuer": "https://127.0.0.1:1", "oidc-audience": "floeberg", "oidc-client-id": "console", "oidc-client-secret": "planted-oidc-secret",
		"maintenance-engine-secret": "planted-engine-secret",
	}
	clusterKey, _ := makeKey(t)
	earlierKey, _ := makeKey(t)
	set["secret-key"], set["secret-key-previous"] = "file://"+clusterKey, "file://"+earlierKey
	secrets := []string{adminKey, gossip, "0123456789abcdef0123456789abcdef", "planted-s3-secret", "planted-password", "planted-tracing-header", "planted-oidc-secret", set["azure-account-key"], "fb_planted_bearer_0123456789"}
	for _, s := range config.Settings() {
		if s.Secret && set[s.Name] == "" && s.Name != "azure-sas-token" { // a SAS token excludes Azure's other secret
			t.Errorf("no secret is planted in %s", s.Name)
		}
	}
	raw, err := os.ReadFile(at("key"))
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(raw)
	secrets = append(secrets, string(block.Bytes[:40]), strings.Split(string(raw), "\n")[1])

	for _, file := range []string{clusterKey, earlierKey} {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		secrets = append(secrets, strings.TrimSpace(string(raw)))
	}

	nodes := threeNodes(t, set)
	unauthorized := *nodes[0]
	unauthorized.key = "fb_planted_bearer_0123456789"
	for _, n := range nodes {
		n.must(t, 200, "GET", namespaces, "")
	}
	unauthorized.must(t, 401, "GET", namespaces, "")
	unauthorized.must(t, 401, "GET", "/management/v1/support", "")

	response := nodes[1].must(t, 200, "GET", "/management/v1/support", "")
	var got management.SupportBundle
	if err := json.Unmarshal([]byte(response), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Nodes) != 3 {
		t.Fatalf("%d nodes", len(got.Nodes))
	}
	for _, n := range got.Nodes {
		if len(n.Missing) > 0 {
			t.Errorf("%s: %+v", n.Node, n.Missing)
		}
		var names []string
		for _, f := range n.Files {
			names = append(names, f.Name)
			data := f.Data
			if bytes.HasPrefix(data, []byte{0x1f, 0x8b}) {
				packed, err := gzip.NewReader(bytes.NewReader(data))
				if err != nil {
					t.Fatal(err)
				}
				if data, err = io.ReadAll(packed); err != nil {
					t.Fatal(err)
				}
			}
			if len(data) == 0 {
				t.Errorf("%s of %s is empty", f.Name, n.Node)
			}
			for _, secret := range secrets {
				if bytes.Contains(data, []byte(secret)) {
					t.Errorf("%s of %s holds %q", f.Name, n.Node, secret)
				}
			}
		}
		want := []string{"cluster.json", "files.txt", "goroutines.txt", "heap.pprof", "log.txt", "metrics.txt", "settings.json", "status.json", "version.json"}
		slices.Sort(names)
		if !slices.Equal(names, want) {
			t.Errorf("%s tells %v", n.Node, names)
		}
	}
	text := func(name string) string {
		for _, f := range got.Nodes[2].Files {
			if f.Name == name {
				return string(f.Data)
			}
		}
		return ""
	}
	for name, says := range map[string]string{
		"settings.json": config.Hidden, "log.txt": "the node has started", "metrics.txt": "floeberg_pebble_disk_bytes",
		"files.txt": "gossip.keyring", "goroutines.txt": "goroutine profile", "cluster.json": "FailureTolerance",
	} {
		if !strings.Contains(text(name), says) {
			t.Errorf("%s does not say %q", name, says)
		}
	}
	if settings := text("settings.json"); !strings.Contains(settings, "AKIDPLANTED") {
		t.Error(settings)
	}
}
