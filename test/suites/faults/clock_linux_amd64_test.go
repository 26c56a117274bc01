//go:build faults

package faults

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/clock"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestClocks changes the wall clocks of the leader and the followers by hours, ahead and behind, under load. Then a node with a wrong clock takes
// over from a leader with a correct clock, and the other way round.
func TestClocks(t *testing.T) {
	parallel(t)
	c := cluster.Start(t, cluster.Options{})
	tr := trial.New(t, c, c.Client(), load.Options{Names: -1})
	tr.Go(c.Client(), trial.Workers)
	set := func(i int, offset time.Duration) {
		t.Helper()
		taken, err := clock.Take(c.Nodes[i].PID())
		must(t, err)
		tr.Inject(func() error { return taken.Set(offset) })
		tr.AwaitProgress()
	}
	killAndStart := func(i int) {
		t.Helper()
		tr.Inject(c.Nodes[i].Kill9)
		tr.AwaitProgress()
		must(t, c.Nodes[i].Start())
		must(t, c.AwaitReady(trial.Context(t)))
	}
	leader := c.MustLeader(t)
	followers := others(c, leader)
	// clock.Take works only once per process, so each call of set targets a different process.
	set(followers[0], 5*time.Hour)
	set(leader, -3*time.Hour)
	set(followers[1], -26*time.Hour)
	// The next leader has a wrong clock. The old one restarts with a correct clock.
	killAndStart(leader)
	set(leader, 8*time.Hour)
	killAndStart(c.MustLeader(t))
	tr.Verify(trial.Trouble)
}

// TestClockOfLeader sets the leader's clock ten minutes ahead. New tables must get the correct time, and the status and
// the metrics must show the node with the wrong clock.
func TestClockOfLeader(t *testing.T) {
	parallel(t)
	c := cluster.Start(t, cluster.Options{})
	leader := c.MustLeader(t)
	node := c.Nodes[leader]
	taken, err := clock.Take(node.PID())
	must(t, err)
	must(t, taken.Set(10*time.Minute))
	await.Success(t, "a warning of the clock", func() error {
		res, err := c.Client().Do(trial.Context(t), client.Request{Method: http.MethodGet, Path: "/management/v1/cluster"})
		if err != nil {
			return err
		}
		if !strings.Contains(string(res.Body), node.ID+": the clock differs from most nodes by 10m0s") {
			return fmt.Errorf("%s", res)
		}
		return nil
	})
	await.Success(t, "the metric to show the difference", func() error {
		metrics, err := node.Metrics(t.Context())
		if got := metrics["floeberg_clock_difference_seconds"]; err == nil && (got < 599 || got > 601) {
			err = fmt.Errorf("it shows %v seconds", got)
		}
		return err
	})

	_, err = c.Client().CreateNamespace(t.Context(), nil, "clocks")
	must(t, err)
	for i := range c.Nodes {
		asked := time.Now()
		res, err := c.At(i).CreateTable(t.Context(), "clocks", fmt.Sprintf("t%d", i))
		must(t, err)
		table, err := res.Table()
		must(t, err)
		created := time.UnixMilli(table.Metadata.LastUpdatedMs)
		if created.Before(asked.Add(-time.Second)) || time.Until(created) > time.Second {
			t.Errorf("%s was asked at %s, and created a table at %s", c.Nodes[i].ID, asked, created)
		}
	}
}

// TestLeapOfAllClocks sets all clocks two hours ahead, and makes the cluster accept that time. When the clocks are corrected, the cluster's time
// must move back automatically. A table that was created while the clocks were ahead must then get a timestamp that clients accept.
func TestLeapOfAllClocks(t *testing.T) {
	parallel(t)
	c := cluster.Start(t, cluster.Options{})
	var clocks []*clock.Clock
	for _, n := range c.Nodes {
		taken, err := clock.Take(n.PID())
		must(t, err)
		clocks = append(clocks, taken)
	}
	set := func(offset time.Duration) {
		for _, taken := range clocks {
			must(t, taken.Set(offset))
		}
	}
	awaitUpdateAt := func(name string, offset time.Duration) {
		t.Helper()
		await.Success(t, "the time of table "+name, func() error {
			res, err := c.Client().LoadTable(t.Context(), "clocks", name)
			if err != nil {
				return err
			}
			table, err := res.Table()
			if err == nil && (time.Until(time.UnixMilli(table.Metadata.LastUpdatedMs))-offset).Abs() > 30*time.Minute {
				err = fmt.Errorf("it was updated at %d", table.Metadata.LastUpdatedMs)
			}
			return err
		})
	}
	create := func(name string, offset time.Duration) {
		t.Helper()
		_, err := c.Client().CreateTable(t.Context(), "clocks", name)
		must(t, err)
		awaitUpdateAt(name, offset)
	}
	_, err := c.Client().CreateNamespace(t.Context(), nil, "clocks")
	must(t, err)

	set(2 * time.Hour)
	await.Success(t, "the metric to show the leap", func() error {
		metrics, err := c.Nodes[0].Metrics(t.Context())
		if got := metrics["floeberg_time_ahead_seconds"]; err == nil && (got < -7230 || got > -7170) {
			err = fmt.Errorf("it shows %v seconds", got)
		}
		return err
	})
	create("held", 0)
	await.Success(t, "the operator's word", func() error {
		return succeeds(t.Context(), c.Client(), client.Request{Method: http.MethodPost, Path: "/management/v1/cluster/time"})
	})
	create("followed", 2*time.Hour)
	set(0)
	awaitUpdateAt("followed", 0)
}
