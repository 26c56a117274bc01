//go:build long_protocol

package conformance_test

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestSchemathesis generates valid and invalid requests from the OpenAPI description that a node serves, and checks the
// responses: status codes and bodies match the description, there are no server errors, and clients without a key learn
// nothing.
func TestSchemathesis(t *testing.T) {
	t.Parallel()
	python := environment(t, "schemathesis")
	c := cluster.Start(t, cluster.Options{Nodes: 1, Args: []string{"--backup-store", "file://" + t.TempDir()}})
	ctx := t.Context()
	// Create the namespace and the table that the examples in the OpenAPI description refer to.
	if res, err := c.Client().CreateNamespace(ctx, nil, "sales"); err != nil || res.Status != http.StatusOK {
		t.Fatalf("%s, %v", res, err)
	}
	if res, err := c.Client().CreateTable(ctx, "sales", "orders"); err != nil || res.Status != http.StatusOK {
		t.Fatalf("%s, %v", res, err)
	}
	// Give Schemathesis a spare key to revoke. If it revoked its own key, all later requests would be refused.
	var spare management.NewKey
	body := client.Object{"name": "spare", "groups": []string{"reader"}}
	res, err := c.Client().Do(ctx, client.Request{Method: http.MethodPost, Path: "/management/v1/keys", Body: body})
	if err != nil || res.Decode(&spare) != nil || spare.ID == "" {
		t.Fatalf("%s, %v", res, err)
	}
	config, err := filepath.Abs("schemathesis/schemathesis.toml")
	if err != nil {
		t.Fatal(err)
	}
	// The phases "fuzzing" and "stateful" are not reproducible from the seed, because they reuse random ids from the node's responses.
	phases := long.Size("examples,coverage", "examples,coverage,fuzzing,stateful")
	run := func(selection string) {
		cmd := exec.CommandContext(ctx, python, "-m", "schemathesis.cli", "--config-file", config, "run", c.Nodes[0].URL+"/openapi.json",
			"--header", "Authorization: Bearer "+cluster.Key, selection, "^(putPolicies|rollbackPolicies)$",
			"--checks", "all", "--phases", phases, "--max-examples", "30", "--seed", "1", "--request-timeout", "20", "--no-color")
		cmd.Dir = t.TempDir() // Schemathesis stores its findings in this directory
		cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "SPARE_KEY="+spare.ID)
		if printed, err := cmd.CombinedOutput(); err != nil {
			_, failures, _ := strings.Cut(string(printed), "= FAILURES =")
			t.Errorf("schemathesis: %v: %.1000s\n%s", err, strings.Join(strings.Fields(strings.TrimLeft(failures, "=")), " "), printed)
		}
	}
	// Test putPolicies and rollbackPolicies last, because a forced policy change removes the test's own permissions.
	run("--exclude-operation-id-regex")
	if res, err := c.Client().Do(ctx, client.Request{Method: http.MethodGet, Path: "/management/v1/keys"}); err != nil || res.Status != http.StatusOK {
		t.Errorf("it has locked itself out: %s, %v", res, err)
	}
	run("--include-operation-id-regex")
	if err := c.Nodes[0].Ready(ctx); err != nil {
		t.Errorf("after it: %v", err)
	}
}
