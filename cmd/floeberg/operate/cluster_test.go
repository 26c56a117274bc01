package operate_test

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// Scripts and probes can see from the exit code whether the cluster is healthy. The command prints its full output even if the cluster is
// unhealthy.
func TestClusterExitCodes(t *testing.T) {
	t.Parallel()
	leader := management.Member{ID: "n1", Role: "leader", Health: "healthy"}
	for name, tc := range map[string]struct {
		members []management.Member
		says    string // "" if all is well
	}{
		"healthy":              {[]management.Member{leader, {ID: "n2", Role: "voter", Health: "healthy"}}, ""},
		"degraded voter":       {[]management.Member{leader, {ID: "n2", Role: "voter", Health: "healthy", DegradedBy: "full"}}, ""},
		"unhealthy nonvoter":   {[]management.Member{leader, {ID: "n2", Role: "nonvoter", Health: "unhealthy"}}, ""},
		"unhealthy voter":      {[]management.Member{leader, {ID: "n2", Role: "voter", Health: "unhealthy"}}, "n2 is unhealthy"},
		"unreachable voter":    {[]management.Member{leader, {ID: "n2", Role: "voter", Health: "unreachable"}}, "n2 is unreachable"},
		"no leader":            {[]management.Member{{ID: "n2", Role: "voter", Health: "unhealthy"}}, "no leader"},
		"not yet in a cluster": {[]management.Member{}, "no leader"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url := responding(t, map[string]any{
				"/management/v1/cluster": management.ClusterStatus{Warnings: []string{}, Members: tc.members},
				"/management/v1/members": management.MemberList{Members: tc.members},
			})
			want := clitest.ExitDone
			if tc.says != "" {
				want = clitest.ExitFailed
			}
			for _, what := range []string{"status", "members"} {
				code, stdout, stderr := clitest.Command(t, "cluster", what, "--addr", url, "--key", "k", "--output", "json")
				if code != want || !strings.Contains(stderr, tc.says) || !json.Valid([]byte(stdout)) {
					t.Errorf("%s: exit code %d, %q, %s", what, code, stderr, stdout)
				}
			}
		})
	}
}

func TestClusterReady(t *testing.T) {
	t.Parallel()
	node := clitest.StartNode(t)
	if stdout, _ := node.Run(t, clitest.ExitDone, "cluster", "ready"); stdout != "ready\n" {
		t.Errorf("a ready node: %q", stdout)
	}
	code, _, stderr := clitest.Command(t, "cluster", "ready", "--addr", "http://"+port.Address(t))
	if code != clitest.ExitFailed || !strings.Contains(stderr, "refused") {
		t.Errorf("an address without a node: exit code %d, %q", code, stderr)
	}
}

// responding starts a server that returns the given value for each path as JSON, and returns its URL.
func responding(t *testing.T, responses map[string]any) string {
	t.Helper()
	listener, err := net.Listen("tcp", port.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(responses[r.URL.Path]); err != nil {
			t.Error(err)
		}
	}))
	if err := server.Listener.Close(); err != nil {
		t.Error(err)
	}
	server.Listener = listener
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

func TestReadyFindsTheScheme(t *testing.T) {
	t.Parallel()
	ready := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"status":"ready"}`)) })
	for server, want := range map[*httptest.Server]string{httptest.NewServer(ready): "ready\n", httptest.NewTLSServer(ready): "unknown authority"} {
		t.Cleanup(server.Close)
		if _, stdout, stderr := clitest.Command(t, "cluster", "ready", "--addr", server.Listener.Addr().String()); !strings.Contains(stdout+stderr, want) {
			t.Errorf("%s: got %q, want %q", server.URL, stdout+stderr, want)
		}
	}
}
