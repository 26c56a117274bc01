//go:build long_maintenance

package conformance_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// largeManifests is the number of manifests in TestLargePlan, unless PLANNING_MANIFESTS is set. Each manifest lists 100 files. The list of all
// files does not fit into one response.
const largeManifests = 80

// TestLargePlan plans scans of a table with many files, and logs the node's time and memory use. It logs the same measurements of
// PyIceberg for comparison.
func TestLargePlan(t *testing.T) {
	t.Parallel()
	python := environment(t, "pyiceberg")
	manifests := numberOf(t, "PLANNING_MANIFESTS", largeManifests)
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	config := map[string]any{
		"uri": c.Nodes[0].URL, "token": cluster.Key, "write": true, "manifests": manifests, "files": 100,
		"filters": []string{"id >= 0", "id >= 0", "day = 7", "kind = 3"},
	}
	runJob(t, python, "planning/large.py", config)
	// Restart the node, so that it has no manifests in memory.
	if err := c.Nodes[0].Term(await.Timeout); err != nil {
		t.Fatal(err)
	}
	if err := c.Nodes[0].Start(); err != nil {
		t.Fatal(err)
	}
	if err := c.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, plan := range []struct {
		name, filter string
		want         int
	}{
		{"first plan", `true`, manifests * 100},
		{"second plan", `true`, manifests * 100},
		{"one partition", `{"type":"eq","term":"day","value":7}`, 100},
		{"one file of each manifest", `{"type":"eq","term":"kind","value":3}`, manifests},
	} {
		began := time.Now()
		files, requests := planAll(t, c, plan.filter)
		took := time.Since(began).Round(time.Millisecond)
		t.Logf("%s: %d files in %s with %d requests, peak memory %d MiB", plan.name, files, took, requests, peakMemory(t, c.Nodes[0]))
		if files != plan.want {
			t.Errorf("%s: %d files, want %d", plan.name, files, plan.want)
		}
	}
	delete(config, "write")
	runJob(t, python, "planning/large.py", config)
}

// planAll fetches a whole plan. It returns the number of distinct files, and the number of requests that it needed.
func planAll(t *testing.T, c *cluster.Cluster, filter string) (files, requests int) {
	t.Helper()
	found := map[string]bool{}
	at, path := c.Client(), c.Client().TablePath("planning", "large")
	bodies := []client.Request{{Method: http.MethodPost, Path: path + "/plan", Body: `{"filter":` + filter + `}`}}
	for ; len(bodies) > 0; requests++ {
		res, err := at.Do(t.Context(), bodies[0])
		if err != nil || res.Status != http.StatusOK {
			t.Fatalf("planning: %v %s", err, res)
		}
		var response struct {
			PlanTasks []string `json:"plan-tasks"`
			Tasks     []struct {
				File struct {
					Path string `json:"file-path"`
				} `json:"data-file"`
			} `json:"file-scan-tasks"`
		}
		if err := json.Unmarshal(res.Body, &response); err != nil {
			t.Fatal(err)
		}
		for _, task := range response.Tasks {
			found[task.File.Path] = true
		}
		bodies = bodies[1:]
		for _, task := range response.PlanTasks {
			bodies = append(bodies, client.Request{Method: http.MethodPost, Path: path + "/tasks", Body: client.Object{"plan-task": task}})
		}
	}
	return len(found), requests
}

// peakMemory returns the most memory that a node has used, in MiB.
func peakMemory(t *testing.T, n *cluster.Node) int {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
	if err != nil {
		t.Fatal(err)
	}
	kilobytes, err := strconv.Atoi(string(highWater.FindSubmatch(status)[1]))
	if err != nil {
		t.Fatal(err)
	}
	return kilobytes / 1024
}
