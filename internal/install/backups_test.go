package install

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/bundle"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func TestRestoreSelectsTheLatestCluster(t *testing.T) {
	t.Parallel()
	stored := func(id, restoredFrom, key string, wrote int64, predecessors ...string) storedCluster {
		return storedCluster{lastWrite: time.Unix(wrote, 0), Manifest: &backup.Manifest{
			ClusterID: id, RestoredFrom: restoredFrom, Predecessors: predecessors, Encryption: &backup.Encryption{Recipients: []string{key}},
		}}
	}
	a, b := stored("A", "", "ours", 10), stored("B", "A", "ours", 20)
	for name, c := range map[string]struct {
		clusters         []storedCluster
		file, flag, want string
	}{
		"beside another catalog": {[]storedCluster{a, stored("X", "Y", "theirs", 99)}, "A", "", "A"},
		"after a failed restore": {[]storedCluster{a, stored("E", "", "ours", 99)}, "A", "", "A"},
		"file without an id":     {[]storedCluster{a}, "", "", "A"},
		"second disaster":        {[]storedCluster{a, b}, "A", "", "B"},
		"recovered, new key":     {[]storedCluster{stored("C", "", "new", 30, "B"), b, a}, "A", "", "C"},
		"ancestors deleted":      {[]storedCluster{stored("C", "B", "ours", 30)}, "A", "", "C"},
		"two successors":         {[]storedCluster{a, b, stored("C", "A", "ours", 30)}, "A", "", "name the cluster"},
		"ancestor wrote later":   {[]storedCluster{a, stored("B", "A", "ours", 5)}, "A", "", "name the cluster"},
		"named":                  {[]storedCluster{a, b}, "A", "A", "A"},
		"unknown name":           {[]storedCluster{a}, "A", "Z", "name the cluster"},
		"wrong file":             {[]storedCluster{stored("X", "", "theirs", 1)}, "A", "", "there is no backup"},
	} {
		var got string
		if source, err := selectSource(relatives(c.clusters, []string{c.file, c.flag}, []string{"ours"}), c.flag); err != nil {
			got = err.Error()
		} else {
			got = source.ClusterID
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestDrillRefusesAMembersAddress(t *testing.T) {
	t.Parallel()
	c := storedCluster{Manifest: &backup.Manifest{Members: []backup.Member{{ID: "a", Address: "10.0.0.12:8182"}}}}
	if member, spare := c.checkNotMember("10.0.0.12"), c.checkNotMember("10.0.0.1"); member == nil || spare != nil {
		t.Errorf("at a member's address: %v; at another: %v", member, spare)
	}
}

func TestInitWarnsOfAUsedWarehouse(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	dir := t.TempDir()
	in := &Installation{machine: &Machine{Log: &log}, Config: &config.Config{Warehouse: "file://" + dir, SnapshotStore: "file://" + t.TempDir()}}
	in.Kind = Init
	for _, content := range []string{"", "rows"} { // an empty object may stand for a directory
		err := errors.Join(os.WriteFile(dir+"/file", []byte(content), 0o600), in.checkBackups(t.Context()))
		if err != nil || strings.Contains(log.String(), "init --restore") != (content != "") {
			t.Errorf("with a file %q: %v, %s", content, err, &log)
		}
	}
}

func TestRestoreRefusesAStoreThatTheClusterHasLeft(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root, key := "file://"+t.TempDir(), t.TempDir()+"/key"
	text, _, err := backup.NewKey()
	must(errors.Join(err, os.WriteFile(key, []byte(text), 0o600)))
	store, err := provider.Open(root, storage.Config{})
	must(err)
	defer store.Close()
	c := clustertest.Start(t, clustertest.Options{Nodes: 1})
	await.True(t, "the cluster's id", func() bool { return c.Node(0).ClusterID() != "" })
	id := c.Node(0).ClusterID()
	repository, err := backup.Open(backup.Options{Store: store, Root: root, ClusterID: id})
	must(err)
	_, err = repository.Create(t.Context(), c.Machine(0), backup.About{Node: "n"}, nil)
	must(err)
	for _, tc := range []struct {
		moved   bool
		flag    string
		refused bool
	}{{true, "", true}, {true, id, false}, {false, "", false}} {
		must(backup.SetMoved(t.Context(), store, root, id, tc.moved))
		in := &Installation{machine: &Machine{Log: io.Discard}, Config: &config.Config{SnapshotStore: root, SnapshotKey: key}, request: Request{ClusterID: tc.flag}}
		in.Kind, in.Bundle = Drill, &bundle.Bundle{ClusterID: id}
		if err := in.checkBackups(t.Context()); (err != nil) != tc.refused || err != nil && !strings.Contains(err.Error(), "newer recovery file") {
			t.Errorf("%+v: %v", tc, err)
		}
	}
}
