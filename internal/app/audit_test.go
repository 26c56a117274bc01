package app_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

func read[T any](t *testing.T, n *node, path string) T {
	t.Helper()
	var out T
	if err := json.Unmarshal([]byte(n.must(t, http.StatusOK, "GET", path, "")), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// Every node lists the records of all nodes, with their log indexes.
func TestAuditOfACluster(t *testing.T) {
	t.Parallel()
	nodes := threeNodes(t, flags{"bootstrap-key": adminKey})
	for i, n := range nodes {
		n.must(t, 200, "POST", namespaces, `{"namespace":["a`+string(rune('0'+i))+`"]}`)
	}
	for _, n := range nodes {
		list := read[management.AuditList](t, n, "/management/v1/audit?action=CreateNamespace&event=outcome")
		if len(list.Records) != 3 || len(list.Missing) != 0 {
			t.Fatalf("%+v", list)
		}
		seen := map[string]bool{}
		for _, r := range list.Records {
			seen[r.Node] = true
			if r.Index == 0 || r.Status != 200 || r.Source != "127.0.0.1" || r.PrincipalName != "bootstrap" {
				t.Errorf("%+v", r)
			}
		}
		if len(seen) != 3 {
			t.Errorf("of the nodes %v", seen)
		}
	}
	await.True(t, "the cluster to know all logs", func() bool {
		return len(read[management.AuditHeads](t, nodes[0], "/management/v1/audit/heads").Heads) == 3
	})
	v := read[management.AuditVerification](t, nodes[1], "/management/v1/audit/verify")
	if !v.OK || len(v.Nodes) != 3 {
		t.Errorf("%+v", v)
	}
	for _, n := range v.Nodes {
		if n.Verification == nil || n.Verification.Records == 0 || len(n.Verification.Nodes) != 1 || n.Verification.Nodes[0].ProvenTo == 0 {
			t.Errorf("%s: %+v", n.Node, n.Verification)
		}
	}

	// The audit records of a removed node are no longer available.
	removed := read[management.AuditHeads](t, nodes[0], "/management/v1/audit/heads").Heads[2].Node
	nodes[0].must(t, 200, "POST", "/management/v1/cluster/members/"+removed+"/remove", "")
	nodes[2].stop(t)
	await.True(t, "a warning about the removed node", func() bool {
		warnings := read[management.AuditList](t, nodes[0], "/management/v1/audit?changes=true").Warnings
		return len(warnings) == 1 && strings.Contains(warnings[0], "node "+removed+" has left")
	})
}

// After a node has stopped cleanly, the cluster knows where the node's audit log ends. Verification then detects any later change, removal or
// truncation of records.
func TestAlteredAuditLog(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(lines []string) []string{
		"as it was": func(lines []string) []string { return lines },
		"altered": func(lines []string) []string {
			lines[2] = strings.Replace(lines[2], `"event"`, `"event" `, 1)
			return lines
		},
		"removed": func(lines []string) []string { return append(lines[:2], lines[3:]...) },
		"cut off": func(lines []string) []string { return lines[:len(lines)-1] },
		"gone":    func([]string) []string { return nil },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			more := flags{"bootstrap-key": adminKey}
			n := startReady(t, dir, more)
			for _, name := range []string{"a", "b", "c"} {
				n.must(t, 200, "POST", namespaces, `{"namespace":["`+name+`"]}`)
			}
			n.stop(t)
			path := filepath.Join(dir, "audit", "audit.jsonl")
			whole, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			lines := strings.SplitAfter(strings.TrimSuffix(string(whole), "\n"), "\n")
			lines[len(lines)-1] += "\n"
			end, err := audit.ParseLine([]byte(strings.TrimSuffix(lines[len(lines)-1], "\n")))
			if err != nil || end.Event != audit.End {
				t.Fatalf("the log ends with %+v, %v", end, err)
			}
			if err := os.WriteFile(path, []byte(strings.Join(change(lines), "")), 0o600); err != nil {
				t.Fatal(err)
			}
			n = startReady(t, dir, more)
			v := read[management.AuditVerification](t, n, "/management/v1/audit/verify")
			if v.OK != (name == "as it was") {
				t.Errorf("%+v", v.Nodes[0].Verification)
			}
			if name == "as it was" && v.Nodes[0].Verification.Nodes[0].ProvenTo < end.Seq {
				t.Errorf("not all of a life that has ended is vouched for: %+v", v.Nodes[0].Verification)
			}
		})
	}
}

// If a node's whole data directory was emptied, the verification succeeds and notes that a new audit log has begun. If only the audit log was
// deleted, the verification fails.
func TestEmptiedDataFolder(t *testing.T) {
	t.Parallel()
	gossip, root := port.Address(t), t.TempDir()
	first := startReady(t, t.TempDir(), flags{"bootstrap-key": adminKey, "gossip-listen": gossip, "warehouse": "file://" + root})
	dir := t.TempDir()
	replica := flags{
		"bootstrap-key": adminKey, "node-id": "n2", "join": gossip, "nonvoter": "true", "warehouse": "file://" + root,
		"gossip-listen": port.Address(t), "cluster-listen": port.Address(t), "http-listen": port.Address(t),
	}
	verify := func() *audit.Verification {
		t.Helper()
		for _, n := range read[management.AuditVerification](t, first, "/management/v1/audit/verify").Nodes {
			if n.Node == "n2" && n.Verification != nil {
				return n.Verification
			}
		}
		return &audit.Verification{}
	}
	startReady(t, dir, replica).stop(t)
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			t.Fatal(err)
		}
	}
	n := startReady(t, dir, replica)
	await.True(t, "a sound log", func() bool { return verify().OK })
	if v := verify(); !strings.Contains(strings.Join(v.Notes, "\n"), "a new log began at ") {
		t.Errorf("got %+v", v)
	}
	n.stop(t)
	if err := os.RemoveAll(filepath.Join(dir, "audit")); err != nil {
		t.Fatal(err)
	}
	startReady(t, dir, replica)
	await.True(t, "the position of the new log", func() bool {
		v := verify()
		return len(v.Nodes) == 1 && v.Nodes[0].ProvenTo > 0
	})
	if v := verify(); v.OK {
		t.Errorf("a deleted log was not found: %+v", v)
	}
}

// While the audit log can't be written, a node refuses changes or counts the lost records, as
// configured.
func TestUnwritableAuditLog(t *testing.T) {
	t.Parallel()
	for way, status := range map[string]int{
		"refuse": http.StatusServiceUnavailable, "refuse-without-file": http.StatusServiceUnavailable, "count": http.StatusOK,
	} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			socket := filepath.Join(t.TempDir(), "log")
			n := startReady(t, t.TempDir(), flags{
				"bootstrap-key": adminKey, "audit-log": "syslog+unix://" + socket, "audit-on-failure": way,
			})
			await.True(t, "the warning", func() bool {
				return strings.Contains(n.must(t, 200, "GET", "/ready", ""), "the audit log (syslog) can't be written")
			})
			n.must(t, status, "POST", namespaces, `{"namespace":["a"]}`)
			n.must(t, 200, "GET", namespaces, "")
			if response := n.must(t, 200, "GET", "/ready", ""); strings.Contains(response, socket) {
				t.Errorf("anybody learns where the log goes: %s", response)
			}
			if response := n.must(t, 200, "GET", "/management/v1/cluster", ""); !strings.Contains(response, "can't write its audit log") {
				t.Errorf("no warning in %s", response)
			}
			series := n.scrape(t)
			if series[`floeberg_audit_sink_up{sink="syslog"}`] != 0 || series[`floeberg_audit_write_failures_total{sink="syslog"}`] == 0 ||
				(series["floeberg_audit_refused_changes_total"] > 0) != (way != "count") || series[`floeberg_audit_records_total{event="decision"}`] == 0 {
				t.Errorf("%v", series)
			}
		})
	}
}

// After SIGHUP the node no longer writes to a file that was renamed.
func TestAuditLogIsReopened(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := run(t, dir, flags{"bootstrap-key": adminKey}, nil)
	path := filepath.Join(dir, "audit", "audit.jsonl")
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	n.signals <- syscall.SIGHUP
	await.True(t, "another file", func() bool { return exists(t, path) })
	n.must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
	n.signals <- syscall.SIGTERM
	if err := n.wait(t); err != nil {
		t.Error(err)
	}
	raw, err := os.ReadFile(path)
	if err != nil || !strings.Contains(string(raw), "CreateNamespace") {
		t.Errorf("%s %v", raw, err)
	}
	if v, err := audit.Verify(t.Context(), []string{path, path + ".1"}, nil); err != nil || !v.OK {
		t.Errorf("%+v %v", v, err)
	}
}

// A refused request for a token is recorded with its origin and reason, and without the credential.
func TestRefusedTokenRequestsAreAudited(t *testing.T) {
	t.Parallel()
	n := startReady(t, t.TempDir(), flags{"bootstrap-key": adminKey})
	const planted = "fb_PLANTED_0123456789abcdef"
	res, err := n.client.PostForm(n.URL()+"/v1/oauth/tokens", url.Values{"grant_type": {"client_credentials"}, "client_id": {planted}, "client_secret": {planted}})
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	response := n.must(t, 200, "GET", "/management/v1/audit?event=authentication", "")
	var list management.AuditList
	if err := json.Unmarshal([]byte(response), &list); err != nil || res.StatusCode != 401 || len(list.Records) != 1 {
		t.Fatalf("%s, %v: %s", res.Status, err, response)
	}
	r := list.Records[0]
	if r.Reason != "unknown" || r.Source != "127.0.0.1" || r.RequestID != res.Header.Get("X-Request-Id") || r.Decision != "deny" || strings.Contains(response, "PLANTED") {
		t.Error(response)
	}
}
