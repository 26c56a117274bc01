//go:build integration

package cluster_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestRecover loses two of three nodes and their disks while clients write, and recovers the
// cluster from the third. All acknowledged changes must be there, two new nodes can join, and
// writes continue.
func TestRecover(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Args: []string{"--stabilize-after", "200ms"}})
	c := s.Client()

	var mu sync.Mutex
	var acknowledged []string
	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for ctx.Err() == nil {
				name := client.NewName("acknowledged")
				res, err := c.Do(ctx, client.NamespaceRequest(c, nil, name))
				if err == nil && res.Status == http.StatusOK {
					mu.Lock()
					acknowledged = append(acknowledged, name)
					mu.Unlock()
				}
			}
		})
	}
	await.True(t, "100 writes", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(acknowledged) >= 100
	})
	survivor := s.MustLeader(t) // the leader has all acknowledged changes
	left := s.Nodes[survivor]
	var folders []string
	var killed sync.WaitGroup
	for _, n := range s.Nodes {
		folders = append(folders, "--data-dir", n.Dir)
		if n != left {
			killed.Go(func() {
				if err := n.Kill9(); err != nil {
					t.Error(err)
				}
			})
		}
	}
	killed.Wait()
	stop()
	writers.Wait()
	mine := []string{"cluster", "recover", "--data-dir", left.Dir, "--yes", "--output", "json"}
	if code, _, stderr := floeberg(t, "", mine...); code != 1 || !strings.Contains(stderr, "in use by another process") {
		t.Errorf("surveying a running node: %d %s", code, stderr)
	}
	if err := left.Kill9(); err != nil {
		t.Fatal(err)
	}

	var survey struct {
		Best    string `json:"best"`
		Folders []struct {
			ClusterID string `json:"cluster_id"`
			LastIndex uint64 `json:"last_index"`
			LastTerm  uint64 `json:"last_term"`
		} `json:"folders"`
	}
	code, stdout, stderr := floeberg(t, "", append([]string{"cluster", "recover", "--survey", "--output", "json"}, folders...)...)
	if err := json.Unmarshal([]byte(stdout), &survey); err != nil || code != 0 || len(survey.Folders) != 3 {
		t.Fatalf("surveying: %d %v %s %s", code, err, stdout, stderr)
	}
	for _, f := range survey.Folders {
		if f.ClusterID == "" || f.ClusterID != survey.Folders[0].ClusterID {
			t.Errorf("cluster ids: %+v", survey.Folders)
		}
		if last := survey.Folders[survivor]; f.LastTerm > last.LastTerm || f.LastTerm == last.LastTerm && f.LastIndex > last.LastIndex {
			t.Errorf("the last leader has %+v, another node %+v", last, f)
		}
	}
	code, stdout, stderr = floeberg(t, "", mine...)
	if code != 0 || !strings.Contains(stderr, "The last change in this directory is from ") {
		t.Fatalf("recovering: %d %s %s", code, stdout, stderr)
	}
	t.Logf("%s%s", stderr, stdout)

	for _, n := range s.Nodes {
		if n != left {
			if err := os.RemoveAll(n.Dir); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := left.Start(); err != nil {
		t.Fatal(err)
	}
	awaitNode(t, left)
	alone := s.At(survivor)
	for _, name := range acknowledged {
		must.Do(t, alone, http.StatusOK, client.Get(alone.NamespacePath(name)))
	}
	ns := must.Namespace(t, alone)
	name, _ := must.Table(t, alone, ns)
	want := must.Append(t, alone, ns, name)

	var ids []string
	for _, n := range s.Nodes {
		ids = append(ids, n.ID)
		if n != left {
			if err := n.Start(); err != nil {
				t.Fatal(err)
			}
		}
	}
	awaitVoters(t, left, ids...)
	awaitCluster(t, s)
	for i := range s.Nodes {
		if got := must.Load(t, s.At(i), ns, name); got.MetadataLocation != want.MetadataLocation {
			t.Errorf("%s has %s, want %s", s.Nodes[i].ID, got.MetadataLocation, want.MetadataLocation)
		}
	}
	// The cluster has three nodes again, so it must survive the loss of one node.
	if err := left.Kill9(); err != nil {
		t.Fatal(err)
	}
	must.Append(t, s.But(survivor), ns, name)
	t.Logf("all %d acknowledged writes are there", len(acknowledged))
}

// TestRecoverBesideTheMajority runs a recovery on one node while the rest of its cluster is still running. The recover command must refuse. If the
// recovery is forced, there are two clusters, and each must warn about the other. The old cluster must lose no acknowledged write, and must refuse
// changes until an operator chooses it as the cluster to keep.
func TestRecoverBesideTheMajority(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	leader := s.MustLeader(t)
	i := (leader + 1) % len(s.Nodes)
	lone, others := s.Nodes[i], s.But(i)
	if err := lone.Term(await.Timeout); err != nil {
		t.Fatal(err)
	}
	recover := []string{"cluster", "recover", "--data-dir", lone.Dir, "--yes"}
	if code, _, stderr := floeberg(t, "", recover...); code != 2 || !strings.Contains(stderr, "quorum of the cluster") {
		t.Fatalf("beside the majority: %d %s", code, stderr)
	}
	if code, _, stderr := floeberg(t, "", append(recover, "--force")...); code != 0 {
		t.Fatalf("forced: %d %s", code, stderr)
	}
	before := must.Namespace(t, others)
	if err := lone.Start(); err != nil {
		t.Fatal(err)
	}
	awaitNode(t, lone)
	for _, side := range []*client.Client{s.At(i), others} {
		await.Success(t, "a warning of the other cluster", func() error {
			var status struct{ Warnings []string }
			if err := must.Do(t, side, http.StatusOK, client.Get("/management/v1/cluster")).Decode(&status); err != nil {
				return err
			}
			if text := strings.Join(status.Warnings, "\n"); !strings.Contains(text, "another cluster responds here") {
				return errors.New(text)
			}
			return nil
		})
	}
	must.Do(t, others, http.StatusOK, client.Get(others.NamespacePath(before)))
	must.Do(t, s.At(i), http.StatusNotFound, client.Get(others.NamespacePath(before)))
	await.True(t, "the majority to know its successor", func() bool {
		code, stdout, _ := floeberg(t, s.Nodes[leader].URL, "cluster", "status")
		return code == 1 && strings.Contains(stdout, "floeberg cluster keep")
	})
	create := client.Request{Method: http.MethodPost, Path: "/v1/default/namespaces", Body: client.Object{"namespace": []string{"refused"}}}
	if res := must.Do(t, s.At(leader), http.StatusServiceUnavailable, create); !strings.Contains(string(res.Body), "recovered from one of its nodes") {
		t.Errorf("the refusal is %s", res.Body)
	}
	wantSuperseded := func(n *cluster.Node) {
		for _, path := range []string{"/ready", "/ready?for=reads"} {
			await.True(t, path+" to name the recovery", func() bool {
				status, body, _ := n.Get(t.Context(), path)
				return status == http.StatusServiceUnavailable && strings.Contains(body, "recovered from it")
			})
		}
	}
	follower := s.Nodes[(leader+2)%len(s.Nodes)]
	wantSuperseded(s.Nodes[leader])
	wantSuperseded(follower)
	if err := errors.Join(follower.Term(await.Timeout), follower.Start()); err != nil {
		t.Fatal(err)
	}
	wantSuperseded(follower)
	if code, _, stderr := floeberg(t, follower.URL, "cluster", "keep", "--yes"); code != 0 {
		t.Fatalf("keep: %d %s", code, stderr)
	}
	awaitNode(t, follower)
	must.Namespace(t, others)
	must.Namespace(t, s.At(i))
}
