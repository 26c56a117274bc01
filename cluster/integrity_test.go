package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// flipByte damages a file: it changes the byte that follows each occurrence of the given text. It first waits until the text appears in the
// file, because new log entries reach raft.db with a delay.
func flipByte(t *testing.T, path, mark string) {
	t.Helper()
	var data []byte
	await.Success(t, mark+" in "+path, func() (err error) {
		if data, err = os.ReadFile(path); err != nil || !bytes.Contains(data, []byte(mark)) {
			return errors.Join(errors.New("it is not there"), err)
		}
		if filepath.Base(path) == "raft.db" {
			return inDatabase(t, data, mark)
		}
		return nil
	})
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	flipped := 0
	for at := 0; ; flipped++ {
		next := bytes.Index(data[at:], []byte(mark))
		if next < 0 {
			break
		}
		at += next + len(mark)
		_, err = file.WriteAt([]byte{data[at] ^ 0x20}, int64(at))
	}
	if err := errors.Join(err, file.Close()); err != nil || flipped == 0 {
		t.Fatalf("%d bytes of %s flipped: %v", flipped, path, err)
	}
}

// inDatabase returns nil if the log's database has an entry that contains the mark. Searching the file's bytes is not enough: the
// mark appears in the file before the transaction commits, and until the commit the node still reads the entry from its journal.
func inDatabase(t *testing.T, file []byte, mark string) error {
	t.Helper()
	path := filepath.Join(t.TempDir(), "copy")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true})
	if err != nil {
		return err // the file was copied in the middle of a write
	}
	defer db.Close()
	missing := errors.New("no transaction has written it")
	err = db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte("logs")).ForEach(func(_, entry []byte) error {
			if bytes.Contains(entry, []byte(mark)) {
				missing = nil
			}
			return nil
		})
	})
	return errors.Join(err, missing)
}

// A leader that finds a damaged entry stops instead of sending it, and another node provides the
// entry.
func TestDamagedEntryIsNotSent(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		leader := c.Leader()
		away, third := (leader+1)%3, (leader+2)%3
		c.StopNode(away)
		value := "damaged-on-one-node-" + strings.Repeat("x", 300)
		mustPropose(t, c.Node(third), put("a", value))
		flipByte(t, filepath.Join(c.Dir(leader), "raft", "raft.db"), "damaged-on-one-node-")
		c.StartNode(away)
		c.Await("the leader to stop", func() string {
			if c.Halted(leader) == nil {
				return "it goes on"
			}
			return ""
		})
		err := c.Halted(leader)
		if !errors.Is(err, cluster.ErrDamaged) || !strings.Contains(err.Error(), "raft.db: log entry ") {
			t.Errorf("halted with %v", err)
		}
		if c.Node(leader).Ready() == nil {
			t.Error("it is still ready")
		}
		c.StopNode(leader) // as the server does
		for _, i := range []int{away, third} {
			if got := mustRead(t, c.Node(i), "a"); got != value {
				t.Errorf("%s reads %.40q", clustertest.ID(i), got)
			}
		}
		mustPropose(t, c.Node(away), put("b", "1"))
		if err := c.TryStartNode(leader); err != nil && !errors.Is(err, cluster.ErrDamaged) {
			t.Errorf("another start: %v", err)
		}
	})
}

// A follower with a damaged log does not start.
func TestDamagedLogDoesNotStart(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		i := c.Follower()
		mustPropose(t, c.Node(i), put("a", "damaged-on-one-node-"+strings.Repeat("x", 300)))
		mustPropose(t, c.Node(i), put("b", "1"))
		c.Await("the follower to have it", func() string {
			got, _, err := read(t.Context(), c.Node(i), cluster.Stale, "b")
			if err != nil || got != "1" {
				return "not yet"
			}
			return ""
		})
		c.StopNode(i)
		path := filepath.Join(c.Dir(i), "raft", "raft.db")
		flipByte(t, path, "damaged-on-one-node-")
		err := c.TryStartNode(i)
		if !errors.Is(err, cluster.ErrDamaged) || !strings.Contains(err.Error(), path+": log entry ") {
			t.Errorf("started with %v", err)
		}
		mustPropose(t, c.Node(c.Leader()), put("b", "2"))
	})
}

// The log store omits the data of a large entry when it passes the entry to Raft. Damage to that data must still be detected before the entry
// is replayed.
func TestDamagedLargeEntryIsNotApplied(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		i := c.Follower()
		res := mustPropose(t, c.Node(i), put("a", "damaged-on-one-node-"+strings.Repeat("x", 1<<20)))
		last := mustPropose(t, c.Node(i), put("b", "1"))
		if err := c.Node(i).WaitApplied(within(t, 20*time.Second), last.Index); err != nil {
			t.Fatal(err)
		}
		c.StopNode(i)
		loseState(t, c.Dir(i))
		flipByte(t, filepath.Join(c.Dir(i), "raft", "raft.db"), "damaged-on-one-node-")
		if err := c.TryStartNode(i); !errors.Is(err, cluster.ErrDamaged) || !strings.Contains(err.Error(), fmt.Sprint("log entry ", res.Index)) {
			t.Errorf("the start: %v", err)
		}
		mustPropose(t, c.Node(c.Leader()), put("b", "2"))
	})
}

// A leader with a damaged snapshot takes and sends a new one.
func TestDamagedSnapshotIsReplaced(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Adjust: func(_ int, o *cluster.Options) { o.TrailingLogs = 1 }})
		away := c.Follower()
		c.StopNode(away)
		for i := range 20 {
			mustPropose(t, c.Node(c.Leader()), put("a", strings.Repeat("x", i)))
		}
		// Either of the two running nodes may be the leader when the stopped node returns, so damage the snapshots of both.
		last := mustPropose(t, c.Node(c.Leader()), put("b", "y"))
		for i := range 3 {
			if i == away {
				continue
			}
			if err := errors.Join(c.Node(i).WaitApplied(within(t, 20*time.Second), last.Index), c.Node(i).Snapshot()); err != nil {
				t.Fatal(err)
			}
			files, err := filepath.Glob(filepath.Join(c.Dir(i), "raft", "snapshots", "*", "state.bin"))
			if err != nil || len(files) != 1 {
				t.Fatal(files, err)
			}
			flipByte(t, files[0], "floesnap")
		}
		c.StartNode(away)
		c.Await("a damaged snapshot to be set aside", func() string {
			for i := range 3 {
				kept, err := filepath.Glob(filepath.Join(c.Dir(i), "raft", "damaged-snapshots", "*", "state.bin"))
				if err == nil && len(kept) == 1 {
					return ""
				}
			}
			return "none is"
		})
		mustPropose(t, c.Node(c.Leader()), put("a", "last")) // a snapshot needs a new entry
		c.Await("the node to get another one", func() string {
			got, _, err := read(t.Context(), c.Node(away), cluster.Stale, "a")
			if err != nil || got != "last" {
				return "it reads " + got
			}
			return ""
		})
		for i := range 3 {
			if err := c.Halted(i); err != nil {
				t.Errorf("%s has ended: %v", clustertest.ID(i), err)
			}
		}
		sumsAgree(t, c)
	})
}

// A node has lost its state, and its newest snapshot is damaged. The node restores the previous snapshot and applies the log.
func TestOlderSnapshotIsUsed(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		i := c.Follower()
		for round := range 2 {
			for k := range 10 {
				mustPropose(t, c.Node(i), put("a", strings.Repeat("x", 10*round+k)))
			}
			res := mustPropose(t, c.Node(i), put("b", strings.Repeat("y", round+1)))
			if err := errors.Join(c.Node(i).WaitApplied(within(t, 20*time.Second), res.Index), c.Node(i).Snapshot()); err != nil {
				t.Fatal(err)
			}
		}
		c.StopNode(i)
		loseState(t, c.Dir(i))
		files, err := filepath.Glob(filepath.Join(c.Dir(i), "raft", "snapshots", "*", "state.bin"))
		if err != nil || len(files) != 2 {
			t.Fatal(files, err)
		}
		newest := files[0]
		for _, file := range files {
			if indexOf(t, file) > indexOf(t, newest) {
				newest = file
			}
		}
		flipByte(t, newest, "floesnap")
		c.StartNode(i)
		c.WaitReady()
		if got := mustRead(t, c.Node(i), "b"); got != "yy" {
			t.Errorf("read %q", got)
		}
		sumsAgree(t, c)
	})
}

// indexOf returns the index of a snapshot, which is the second number in its directory's name.
func indexOf(t *testing.T, file string) int {
	t.Helper()
	index, err := strconv.Atoi(strings.Split(filepath.Base(filepath.Dir(file)), "-")[1])
	if err != nil {
		t.Fatal(err)
	}
	return index
}
