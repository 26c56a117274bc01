//go:build upgrades

package cluster_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// outputOfRelease is like outputOf, but runs the command with the released binary that the node runs.
func outputOfRelease(t *testing.T, n *cluster.Node, line string) string {
	t.Helper()
	code, stdout, stderr := runBinary(t, n.Binary, n.URL, strings.Fields(line)...)
	if code != 0 {
		t.Fatalf("%s: exit code %d, %s%s", line, code, stdout, stderr)
	}
	return stdout
}

// backupOfRelease writes a backup with the released binary that the node runs.
func backupOfRelease(t *testing.T, n *cluster.Node) (backup listed) {
	t.Helper()
	noErrors(t, json.Unmarshal([]byte(outputOfRelease(t, n, "backup create --output json")), &backup))
	return backup
}

// upgradeRequired returns the message of the problem upgrade-required in a node's status, or "" if the status lacks that problem.
func upgradeRequired(t *testing.T, c *client.Client) string {
	t.Helper()
	var status management.ClusterStatus
	noErrors(t, must.Do(t, c, http.StatusOK, client.Get("/management/v1/cluster")).Decode(&status))
	for _, p := range status.Problems {
		if p.Code == "upgrade-required" {
			return p.Message
		}
	}
	return ""
}

// namesNextStep reports whether a text tells an operator how to end the refusal of changes.
func namesNextStep(text string) bool {
	return strings.Contains(text, "all members") && strings.Contains(text, "remove")
}

// wantChangesRefused checks that node i is ready but refuses changes to a table and its namespace. The refusals, the status and the warnings
// of /ready must name the next step.
func wantChangesRefused(t *testing.T, s *cluster.Cluster, i int, ns, table string) {
	t.Helper()
	c, n := s.At(i), s.Nodes[i]
	for _, change := range []client.Request{
		client.CommitRequest(c, ns, table, nil, []client.Object{client.SetProperty("refused", "yes")}),
		client.CreateTableRequest(c, ns, "refused"),
		purgeRequest(c, ns, table),
	} {
		// An election causes other refusals.
		await.Success(t, "a refusal that names the next step", func() error {
			res := must.Do(t, c, http.StatusServiceUnavailable, change)
			if !namesNextStep(res.Error().Message) {
				return errors.New(res.String())
			}
			return nil
		})
	}
	if message := upgradeRequired(t, c); !namesNextStep(message) {
		t.Errorf("the problem upgrade-required at %s is %q", n.ID, message)
	}
	if code, stdout, _ := floeberg(t, n.URL, "cluster", "status"); code != 1 || !strings.HasPrefix(stdout, "critical") || !namesNextStep(stdout) {
		t.Errorf("cluster status at %s:\n%s", n.ID, stdout)
	}
	await.True(t, "the next step in the warnings of /ready", func() bool { return slices.ContainsFunc(readyWarnings(t, n), namesNextStep) })
}

// awaitWritable waits until the upgrade is final, and no node speaks of refused changes.
func awaitWritable(t *testing.T, s *cluster.Cluster) {
	t.Helper()
	s.AwaitVersion(t, command.NewestVersion)
	for i, n := range s.Nodes {
		await.True(t, "the end of the warning at "+n.ID, func() bool {
			return upgradeRequired(t, s.At(i)) == "" && !slices.ContainsFunc(readyWarnings(t, n), namesNextStep)
		})
	}
}

// readyWarnings waits until a node is ready, and returns the warnings of /ready.
func readyWarnings(t *testing.T, n *cluster.Node) []string {
	t.Helper()
	var ready struct{ Warnings []string }
	await.Success(t, n.ID+" to be ready", func() error {
		status, body, err := n.Get(t.Context(), "/ready")
		if err != nil {
			return err
		}
		if status != http.StatusOK {
			return errors.New(body)
		}
		return json.Unmarshal([]byte(body), &ready)
	})
	return ready.Warnings
}
