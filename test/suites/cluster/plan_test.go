//go:build integration

package cluster_test

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// scanPart has the fields of a planned scan that the test needs.
type scanPart struct {
	PlanID    string   `json:"plan-id"`
	PlanTasks []string `json:"plan-tasks"`
	Tasks     []struct {
		File struct {
			Path string `json:"file-path"`
		} `json:"data-file"`
	} `json:"file-scan-tasks"`
}

// TestPlanFromAllNodes plans a scan on one node, and fetches the plan's tasks from the other nodes. This must work although all nodes were killed
// and restarted in between.
func TestPlanFromAllNodes(t *testing.T) {
	t.Parallel()
	nodes := start(t, cluster.Options{})
	c := nodes.Client()
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPatch, Path: warehousesPath + "/default", Body: client.Object{"server_planning": true}})
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	const manifests, files = 20, 400
	fill(t, c, ns, name, manifests, files)
	for i := range nodes.Nodes {
		var loaded struct{ Config map[string]string }
		if err := must.Do(t, nodes.At(i), http.StatusOK, client.Get(c.TablePath(ns, name))).Decode(&loaded); err != nil || loaded.Config["scan-planning-mode"] != "server" {
			t.Errorf("node %d: %v %v", i, loaded.Config, err)
		}
	}
	read := func(node int, r client.Request) (part scanPart) {
		t.Helper()
		if err := must.Do(t, nodes.At(node), http.StatusOK, r).Decode(&part); err != nil {
			t.Fatal(err)
		}
		return part
	}
	plan := client.Request{Method: http.MethodPost, Path: c.TablePath(ns, name) + "/plan", Body: client.Object{"filter": true}}
	first := read(0, plan)
	if len(first.PlanTasks) == 0 {
		t.Fatalf("all %d files are in the first answer", len(first.Tasks))
	}
	for _, n := range nodes.Nodes {
		if err := n.Kill9(); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range nodes.Nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	awaitCluster(t, nodes)
	found := map[string]int{}
	parts, tasks := []scanPart{first}, first.PlanTasks
	for i := 1; len(tasks) > 0; i++ {
		part := read(i%len(nodes.Nodes), client.Request{Method: http.MethodPost, Path: c.TablePath(ns, name) + "/tasks", Body: client.Object{"plan-task": tasks[0]}})
		parts, tasks = append(parts, part), append(tasks[1:], part.PlanTasks...)
	}
	for _, part := range parts {
		for _, task := range part.Tasks {
			found[task.File.Path]++
		}
	}
	for path, times := range found {
		if times > 1 {
			t.Errorf("%s is there %d times", path, times)
		}
	}
	if len(found) != manifests*files {
		t.Errorf("%d files, want %d", len(found), manifests*files)
	}
	if again := read(2, client.Get(c.TablePath(ns, name)+"/plan/"+first.PlanID)); len(again.Tasks) == 0 {
		t.Error("the plan has no files by its id")
	}
}
