//go:build integration

package cluster_test

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestCommandsWithOneNodeGone runs commands against three nodes after the leader was killed. The other two nodes must respond, and carry out each
// change once.
func TestCommandsWithOneNodeGone(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	name, made := must.Table(t, c, ns)
	leader := s.Nodes[s.MustLeader(t)]
	if err := leader.Kill9(); err != nil {
		t.Fatal(err)
	}
	addr := leader.URL
	for _, url := range s.URLs() {
		if url != leader.URL {
			addr += "," + url
		}
	}
	for _, args := range [][]string{
		{"namespace", "list"}, {"table", "list", ns}, {"table", "show", ns + "." + name}, {"table", "verify", "--all"},
		{"table", "rebuild", ns + "." + name, "--yes"}, {"warehouse", "list"},
	} {
		code, stdout, stderr := floeberg(t, addr, append(args, "--output", "json")...)
		if code != 0 || !json.Valid([]byte(stdout)) {
			t.Errorf("%v: exit code %d, %q %q", args, code, stdout, stderr)
		}
	}
	code, stdout, stderr := floeberg(t, addr, "debug", "bundle", "--out", filepath.Join(t.TempDir(), "b.tar.gz"), "--output", "json")
	var bundle struct {
		Missing []struct{ Node, Reason string }
	}
	if err := json.Unmarshal([]byte(stdout), &bundle); err != nil || code != 0 || len(bundle.Missing) != 1 || bundle.Missing[0].Node != leader.ID || bundle.Missing[0].Reason == "" {
		t.Errorf("a bundle without the dead node: exit code %d, %v, %q %q", code, err, stdout, stderr)
	}
	_, stdout, _ = floeberg(t, addr, "table", "show", ns+"."+name, "--output", "json")
	var shown struct {
		MetadataLocation string `json:"metadata_location"`
	}
	if err := json.Unmarshal([]byte(stdout), &shown); err != nil || shown.MetadataLocation != made.MetadataLocation {
		t.Errorf("%v, %q, want %s", err, stdout, made.MetadataLocation)
	}
	must.Do(t, s.Client(), http.StatusOK, client.NamespaceRequest(c, nil, client.NewName("ns")))

	code, _, stderr = floeberg(t, leader.URL, "namespace", "list")
	if code != 1 || strings.Count(stderr, "\n") != 1 || !strings.Contains(stderr, leader.URL) {
		t.Errorf("the dead node alone: exit code %d, %q", code, stderr)
	}
}
