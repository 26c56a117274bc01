package app_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/internal/secret"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

const configPath = "/management/v1/cluster/config"

func withSecretKey(t *testing.T, more flags) flags {
	t.Helper()
	key, _ := secret.NewKey()
	set := flags{"bootstrap-key": adminKey, "secret-key": filepath.Join(t.TempDir(), "key")}
	if err := os.WriteFile(set["secret-key"], []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	maps.Copy(set, more)
	return set
}

// changeConfig sends a change once the cluster can accept it, and returns the response.
func (n *node) changeConfig(t *testing.T, want int, path, body string) (response string) {
	t.Helper()
	var code int
	await.True(t, "the cluster to decide about a change", func() bool {
		code, response = n.try(t, "POST", configPath+path, body)
		return code != 503 && !strings.Contains(response, "upgrade")
	})
	if code != want {
		t.Fatalf("%s: %d %s, want %d", body, code, response, want)
	}
	return response
}

// awaitConfig waits until the given number of nodes run with a settings version, and returns their values of the named setting.
func (n *node) awaitConfig(t *testing.T, nodes int, version uint64, name string) (values []string) {
	t.Helper()
	await.True(t, fmt.Sprintf("%d nodes to run with version %d", nodes, version), func() bool {
		var state management.ConfigState
		_, response := n.try(t, "GET", configPath, "")
		values = nil
		if json.Unmarshal([]byte(response), &state) != nil || state.Version != version {
			return false
		}
		for _, node := range state.Nodes {
			if i := slices.IndexFunc(node.Settings, func(v management.ConfigValue) bool { return v.Name == name }); node.Current && i >= 0 {
				values = append(values, node.Settings[i].Origin+": "+node.Settings[i].Value)
			} else if node.Current {
				values = append(values, "default")
			}
		}
		return len(values) == nodes
	})
	return slices.Compact(values)
}

func wantValues(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("the nodes have %q, want %q", got, want)
	}
}

func (n *node) allowsOrigin(t *testing.T, origin string) bool {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodOptions, n.URL()+"/v1/config", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header = http.Header{"Origin": {origin}, "Access-Control-Request-Method": {"GET"}}
	res, err := n.client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	return res.Header.Get("Access-Control-Allow-Origin") == origin
}

func TestClusterSettingsChangeWithoutAFailedRequest(t *testing.T) {
	t.Parallel()
	nodes := threeNodes(t, withSecretKey(t, flags{"raft-heartbeat-timeout": "2s"}))
	nodes[0].must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["a"]}`)
	var done atomic.Bool
	var writers sync.WaitGroup
	defer writers.Wait()
	defer done.Store(true)
	for i, n := range nodes {
		n.must(t, 200, "POST", "/v1/default/namespaces/a/tables", strings.Replace(table, "floes", fmt.Sprint("t", i), 1))
		writers.Go(func() {
			for k := 0; !done.Load(); k++ {
				if code, response := n.try(t, "POST", fmt.Sprint("/v1/default/namespaces/a/tables/t", i), property("k", fmt.Sprint(k))); code != 200 {
					t.Errorf("a commit got %d %s", code, response)
				}
				if code, response := n.try(t, "GET", "/ready", ""); code != 200 {
					t.Errorf("/ready got %d %s", code, response)
				}
			}
		})
	}
	const origin = "https://tools.example"
	backups := t.TempDir()
	nodes[1].changeConfig(t, 200, "", `{"set":{"http.cors-origins":"`+origin+`","backup-store":"`+backups+`","maintenance-engine-secret":"planted"}}`)
	wantValues(t, nodes[0].awaitConfig(t, 3, 1, "http-cors-origins"), "cluster: "+origin)
	nodes[2].must(t, 200, "GET", "/management/v1/backups", "")
	nodes[2].changeConfig(t, 200, "", `{"unset":["http-cors-origins"],"force":true}`)
	wantValues(t, nodes[0].awaitConfig(t, 3, 2, "http-cors-origins"), "default")
	if nodes[0].allowsOrigin(t, origin) {
		t.Error("an unset value is still in effect")
	}
	nodes[0].must(t, 200, "POST", "/management/v1/secrets/rotate", "")
	nodes[0].changeConfig(t, 200, "/rollback", `{"version":1}`)
	nodes[0].awaitConfig(t, 3, 3, "")

	// The path is a broken link. The checks accept it, because it looks like a missing directory, which a node would create.
	// Applying the change then fails.
	broken := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink("/nowhere/at/all", broken); err != nil {
		t.Fatal(err)
	}
	if response := nodes[2].changeConfig(t, 200, "", `{"set":{"backup-store":"`+broken+`"}}`); !strings.Contains(response, "recovery-file") {
		t.Errorf("no warning about the old backups in %s", response)
	}
	wantValues(t, nodes[0].awaitConfig(t, 3, 5, "backup-store"), "cluster: "+backups)
	history := nodes[1].must(t, 200, "GET", configPath+"/history", "")
	if !strings.Contains(history, "version 4 was taken back, because node n1 could not run with it: backup-store") {
		t.Errorf("the history is %s", history)
	}
	for _, n := range nodes {
		shown := history + n.log.String() + n.must(t, 200, "GET", configPath, "") + n.must(t, 200, "GET", "/metrics", "") + n.must(t, 200, "GET", "/management/v1/audit?action=ChangeConfig", "")
		if !n.allowsOrigin(t, origin) || strings.Contains(shown, "planted") {
			t.Errorf("%s lacks the setting, or shows the secret", n.dir)
		}
	}
	if records := nodes[1].must(t, 200, "GET", "/management/v1/audit?action=ChangeConfig", ""); !strings.Contains(records, "backup-store,http-cors-origins,maintenance-engine-secret") {
		t.Errorf("the audit log lacks the change: %s", records)
	}
}

func TestNodeThatWasOffGetsTheClusterSettings(t *testing.T) {
	t.Parallel()
	nodes := threeNodes(t, withSecretKey(t, nil))
	const origin = "https://tools.example"
	nodes[0].stop(t)
	if response := nodes[1].changeConfig(t, 200, "", `{"set":{"http-cors-origins":"`+origin+`"}}`); !strings.Contains(response, "node n1 does not respond") {
		t.Errorf("no warning in %s", response)
	}
	nodes[1].awaitConfig(t, 2, 1, "")
	if nodes[0] = startReady(t, nodes[0].dir, nodes[0].set); !nodes[0].allowsOrigin(t, origin) {
		t.Error("the node was ready before it had the settings")
	}
	// Without a quorum, a node reads the cluster settings from its local copy.
	for _, n := range nodes {
		n.stop(t)
	}
	if alone := start(t, nodes[2].dir, nodes[2].set); !alone.allowsOrigin(t, origin) {
		t.Error("the node has lost the settings")
	}
}

func TestResetNodeBringsNoSettingsToAnotherCluster(t *testing.T) {
	t.Parallel()
	const origin = "https://tools.example"
	set := withSecretKey(t, flags{"warehouse": "file://" + t.TempDir(), "gossip-listen": port.Address(t)})
	other := startReady(t, t.TempDir(), set)
	set = maps.Clone(set)
	seed := set["gossip-listen"]
	set["node-id"], set["gossip-listen"] = "n2", port.Address(t)
	n := startReady(t, t.TempDir(), set)
	n.changeConfig(t, 200, "", `{"set":{"http-cors-origins":"`+origin+`"}}`)
	n.awaitConfig(t, 1, 1, "")
	n.stop(t)
	reset, err := datadir.OpenReset(n.dir, "test")
	if err != nil {
		t.Fatal(err)
	}
	if _, err = reset.Run(false, time.Now()); errors.Join(err, reset.Close()) != nil {
		t.Fatal("the reset failed:", err)
	}
	set["join"], set["bootstrap-expect"] = seed, "0"
	startReady(t, n.dir, set)
	wantValues(t, other.awaitConfig(t, 2, 0, "http-cors-origins"), "default")
}

func TestClusterSettingsAreChecked(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "floeberg.toml")
	if err := os.WriteFile(file, []byte("# comment\n[http]\ncors-origins = [\n\"https://a.example\"]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startReady(t, t.TempDir(), withSecretKey(t, flags{"config": file, "token-lifetime": "2h"}))
	for body, want := range map[string]string{
		`{"set":{"token-lifetme":"1h"}}`:                                   "400 did you mean token-lifetime",
		`{"set":{"auth":"off"}}`:                                           "400 belongs to each node",
		`{"set":{"slow-request":""}}`:                                      "400 config unset slow-request",
		`{"set":{"slow-request":"1s"},"unset":["slow_request"]}`:           "400 named twice",
		`{"unset":["oidc-client-secret=planted"]}`:                         "400 without a value",
		`{"set":{"backup-store":"./backups"}}`:                             "409 use an absolute path",
		`{"set":{"warehouse-locations":"/a, ../b"}}`:                       "409 use an absolute path",
		`{"set":{"backup-store":"` + n.dir + `/warehouse/b"}}`:             "409 overlaps the warehouse",
		`{"set":{"backup-store":"` + n.dir + `"}}`:                         "409 overlaps the warehouse",
		`{"set":{"slow-request":"soon"}}`:                                  "409 on n1: slow-request: ",
		`{"set":{"oidc-issuer":"https://127.0.0.1:1"}}`:                    "409 oidc-audience: is required",
		`{"set":{"oidc-issuer":"http://127.0.0.1:1","oidc-audience":"a"}}`: "409 oidc-issuer http://127.0.0.1:1: ",
		`{"set":{"s3-ca":"no certificate"}}`:                               "409 expected PEM",
		`{"set":{"proxy-cert":"a","proxy-key":"b"}}`:                       "409 has no effect",
		`{"set":{"token-lifetime":"3h"}}`:                                  "409 --token-lifetime overrides",
		`{"unset":["token-lifetime"]}`:                                     "409 --token-lifetime overrides",
		`{"set":{"http-cors-origins":"https://b.example"}}`:                "409 floeberg.toml, line 3 overrides",
	} {
		status := map[string]int{"400": 400, "409": 409}[want[:3]]
		if response := n.changeConfig(t, status, "", body); !strings.Contains(response, want[4:]) {
			t.Errorf("%s: got %s, want %q", body, response, want)
		}
	}
	if strings.Contains(n.log.String(), "planted") {
		t.Error("the log has a secret")
	}
	n.changeConfig(t, 404, "/rollback", `{"version":1}`)
	n.changeConfig(t, 200, "", `{"set":{"token-lifetime":"120m"}}`)
	wantValues(t, n.awaitConfig(t, 1, 1, "token-lifetime"), "--token-lifetime: 2h")

	n.stop(t)
	n.set["token-lifetime"] = "5h"
	n = startReady(t, n.dir, n.set)
	await.True(t, "a warning about the flag", func() bool {
		_, status := n.try(t, "GET", "/management/v1/cluster", "")
		return strings.Contains(status, "--token-lifetime overrides the cluster setting")
	})
}

func TestBackupStoreThatWasLeftIsMarked(t *testing.T) {
	t.Parallel()
	n := startReady(t, t.TempDir(), withSecretKey(t, nil))
	first, second := t.TempDir(), t.TempDir()
	for version, step := range []struct{ store, marked string }{{first, ""}, {second, first}, {second + "/", first}, {first, second}} {
		n.changeConfig(t, 200, "", `{"set":{"backup-store":"`+step.store+`"}}`)
		n.awaitConfig(t, 1, uint64(version+1), "")
		for _, store := range []string{first, second} {
			if marks, err := filepath.Glob(store + "/successors/*/moved"); err != nil || (len(marks) > 0) != (store == step.marked) {
				t.Errorf("with backups in %s, %s has the marks %q: %v", step.store, store, marks, err)
			}
		}
	}
}
