package ui

import (
	"fmt"
	"net/url"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

const (
	// refreshHeader marks the requests of refresh.js, which uses only the part of a page in @refreshing.
	refreshHeader = "Floeberg-Refresh"
	// overviewChanges is the number of changes on the overview.
	overviewChanges = 8
)

// overview is the first page of administrators.
func (c *console) overview(r *request) (templ.Component, error) {
	status := &management.ClusterStatus{}
	err := r.api.Get(r.Context(), clusterAPI, nil, status)
	// The other parts come from this node's own state, so that the page opens without a quorum.
	r.Header.Set(serve.ConsistencyHeader, "stale")
	return overviewPage(r, status), err
}

// healthyNodes returns the number of healthy nodes in words.
func healthyNodes(s *management.ClusterStatus) string {
	healthy := 0
	for i := range s.Members {
		if s.Members[i].Health == "healthy" {
			healthy++
		}
	}
	return fmt.Sprintf("%d of %s healthy", healthy, counted(len(s.Members), "node"))
}

// workProblem is a problem of background work, with a link to its details.
type workProblem struct{ text, label, link string }

// workProblems returns the problems of maintenance and tasks.
func (r *request) workProblems() (problems []workProblem, _ error) {
	var m management.Maintenance
	if err := r.api.Get(r.Context(), maintenanceAPI, nil, &m); err != nil {
		return nil, err
	}
	if m.Paused != nil {
		problems = append(problems, workProblem{"Maintenance is not running: " + *m.Paused + ".", "Show maintenance", maintenancePath})
	}
	if m.SkippedCount > 0 {
		problems = append(problems, workProblem{"Maintenance did not finish on " + counted(m.SkippedCount, "table") + ".", "Show the reasons", maintenancePath})
	}
	var waiting management.TaskList
	err := r.api.Get(r.Context(), tasksAPI, url.Values{"status": {"waiting"}}, &waiting)
	for _, t := range waiting.Tasks {
		if t.LastError != nil {
			text := fmt.Sprintf("The %s task for %s is waiting: %s", t.Kind, subjectOf(&t), clipped(*t.LastError))
			return append(problems, workProblem{text, "Show all waiting tasks", tasksPath + "?status=waiting"}), nil
		}
	}
	return problems, err
}

// totalUsage returns the storage of all warehouses.
func (r *request) totalUsage() (*management.UsageFigures, error) {
	usage := &management.Usage{}
	return &usage.Total, r.api.Get(r.Context(), "/management/v1/usage", pageQuery("", 1), usage)
}
