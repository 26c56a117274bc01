//go:build aged

package aged

import (
	"fmt"
	"net/http"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
)

const hourlyTables, hourlySnapshots = 48, 24

// idleRows is an upper bound on the Pebble rows that an idle cluster writes in two seconds.
const idleRows = 100

type scheduleStatus struct{ Scheduled, Backlog, Running int }

// awaitSchedule waits until the status of the maintenance schedule satisfies the given condition. The timeout is long, because a node's first
// maintenance run searches all tables for shared files.
func (s *site) awaitSchedule(reached func(scheduleStatus) bool) {
	for began := time.Now(); ; time.Sleep(500 * time.Millisecond) {
		var status scheduleStatus
		if s.get(management+"/maintenance", &status); reached(status) {
			return
		}
		if time.Since(began) > time.Hour {
			s.b.Fatalf("the schedule is stuck: %+v", status)
		}
	}
}

// scheduleAll pauses maintenance, and waits until every table has a record in the schedule.
func (s *site) scheduleAll(tables int) {
	check(s.b, s.send(patch(warehouseAPI, object{"maintenance": "all"}), patch(management+"/maintenance", object{"paused": true, "interval_seconds": 3600})))
	s.awaitSchedule(func(status scheduleStatus) bool { return status.Scheduled >= tables })
	// Wait until the writes subside. The wait is needed even if the catalog is reused from an earlier run and already has the records, because the
	// leader checks each table again.
	for last := -1.0; ; time.Sleep(2 * time.Second) {
		written := s.scrape(s.Nodes[0])["floeberg_pebble_rows_written_total"]
		if last >= 0 && written-last < idleRows {
			return
		}
		last = written
	}
}

// measureSchedule commits to new tables while the maintenance schedule is paused, and then measures how long the schedule
// needs to clear the backlog. Each maintenance run has a snapshot to expire. A table's first run also reads all snapshots
// and searches for orphan files.
func (s *site) measureSchedule() {
	set := func(settings object) { check(s.b, s.send(patch(management+"/maintenance", settings))) }
	drained := func(status scheduleStatus) bool { return status.Backlog+status.Running == 0 }
	results := func(labels ...string) (sum float64) {
		for _, n := range s.Nodes {
			sum += s.scrape(n).Sum("floeberg_maintenance_results_total", labels...)
		}
		return sum
	}
	check(s.b, s.send(patch(warehouseAPI, object{"maintenance": "off"}))) // The other tables have no data files.
	set(object{"paused": false})
	s.awaitSchedule(drained)
	set(object{"paused": true})
	namespace := fmt.Sprint("hourly", time.Now().Unix())
	check(s.b, s.send(client.NamespaceRequest(s.admin, nil, namespace), createTables(namespace, "table%d", hourlyTables)))
	defer s.each(hourlyTables, func(i int) error {
		return s.send(client.Request{Method: http.MethodDelete, Path: s.admin.TablePath(namespace, fmt.Sprint("table", i))})
	})
	for round, snapshots := range []int{hourlySnapshots, 1, 1} {
		s.each(hourlyTables, func(i int) error {
			return s.addSnapshots(namespace, fmt.Sprint("table", i), snapshots, true, client.SetProperty("floeberg.maintenance", "all"),
				client.SetProperty("history.expire.max-snapshot-age-ms", "1"), client.SetProperty("history.expire.min-snapshots-to-keep", fmt.Sprint(hourlySnapshots)))
		})
		set(object{"interval_seconds": 1}) // Make the tables due. The usual interval is restored below, because it affects the work of a run.
		s.awaitSchedule(func(status scheduleStatus) bool { return status.Backlog >= hourlyTables })
		before := results(`part="expire"`, `outcome="done"`)
		set(object{"paused": false, "interval_seconds": 3600})
		s.awaitSchedule(func(status scheduleStatus) bool { return status.Running > 0 || status.Backlog < hourlyTables })
		began := time.Now()
		s.awaitSchedule(drained)
		took := time.Since(began)
		set(object{"paused": true})
		// A table can get a second run that finds nothing to expire, so check the number of snapshots instead of the
		// number of runs.
		runs, undone := results(`part="expire"`, `outcome="done"`)-before, results()-results(`outcome="done"`)
		for i := range hourlyTables {
			var list struct{ Total int }
			if s.get(fmt.Sprint(warehouseAPI, "/namespaces/", namespace, "/tables/table", i, "/snapshots?limit=1"), &list); list.Total != hourlySnapshots || undone > 0 {
				s.b.Fatalf("table%d has %d snapshots, and %.0f parts were not done", i, list.Total, undone)
			}
		}
		fmt.Printf("- Schedule, round %d: %.0f tables per hour, in %.0f runs\n", round+1, hourlyTables/took.Hours(), runs)
	}
}
