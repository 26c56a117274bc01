package catalog

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// An append that has missed only maintenance commits succeeds exactly once, even on a node that has not applied those commits yet.
func TestAppendFollowsMaintenance(t *testing.T) {
	t.Parallel()
	for _, version := range []int{2, 3} {
		for _, way := range []string{"commit", "merged manifests", "transaction", "lagging node"} {
			t.Run(fmt.Sprint(way, version), func(t *testing.T) {
				t.Parallel()
				m := newMaintainedTable(t, version)
				late, c := m.prepare(6, "main", way == "merged manifests"), m.node()
				if way == "lagging node" {
					mustLoad(t, c, "ns", "t")
					m.log.fallBehind()
				}
				succeeded(m.commit(t.Context(), m.merging()))
				for _, ch := range []ledger.Change{keyed("k", "r"), keyed("k", "r"), {}} {
					if way == "transaction" {
						succeeded(c.CommitTransaction(t.Context(), ch, "", []CommitTable{late}))
					} else {
						succeeded(c.CommitTable(t.Context(), ch, "", late))
					}
				}
				c.janitorIdle(t)
				m.checkFiles(6, 1, 2, 3, 4, 5, 6)
				table := m.load()
				if list, _ := m.records(table, 6); len(list) != 2 {
					t.Errorf("the append has undone the merge: %+v", list)
				}
				if lists, _ := filepath.Glob(pathOf(table.Location()) + "/metadata/snap-*"); len(lists) != 7 {
					t.Errorf("7 snapshots have the manifest lists %v", lists)
				}
			})
		}
	}
}

// A rebased append keeps the partition summaries that its writer computed. Clients disagree on the sort order of UUIDs. If the catalog
// computed new bounds in another order, the writer's own queries could skip the rows.
func TestAppendKeepsItsSummariesOfUUIDs(t *testing.T) {
	t.Parallel()
	uuidOf := func(each string) manifest.PartitionValue {
		v, ok := (&types.Type{Kind: types.KindUUID}).ReadValue(strings.Repeat(each, 16))
		return manifest.PartitionValue{Value: v, Valid: ok}
	}
	m := newMaintainedTableOf(t, CreateTable{
		Schema:        []byte(`{"type":"struct","fields":[{"id":1,"name":"u","type":"uuid","required":true}]}`),
		PartitionSpec: []byte(`{"fields":[{"source-id":1,"field-id":1000,"name":"u","transform":"identity"}]}`),
	}, uuidOf("\x01"))
	m.partition[0] = uuidOf("\xff")
	late := m.prepare(6, "main", true)
	written := succeeded(manifest.ReadListed(m.read(m.load().Location() + "/metadata/snap-6-x.avro")))[0]
	succeeded(m.commit(t.Context(), m.merging()))
	succeeded(m.commit(t.Context(), late))
	m.checkFiles(6, 1, 2, 3, 4, 5, 6)
	if list, _ := m.records(m.load(), 6); list[0].Files() != 1 || list[0].SummariesKey() != written.SummariesKey() {
		t.Errorf("the manifest %+v has become %+v", written, list[0])
	}
}

// A transaction with several inserts is also rebased over maintenance commits, and succeeds exactly once.
func TestSeveralAppendsFollowMaintenance(t *testing.T) {
	t.Parallel()
	for _, version := range []int{2, 3} {
		for _, merge := range []bool{false, true} {
			m := newMaintainedTable(t, version)
			late := m.prepareSeveral(merge, 6, 7, 8)
			succeeded(m.commit(t.Context(), m.merging()))
			for range 2 {
				succeeded(m.commit(t.Context(), late))
			}
			m.c.janitorIdle(t)
			main, _ := m.load().CurrentSnapshotID()
			m.checkFiles(6, 1, 2, 3, 4, 5, 6)
			m.checkFiles(7, 1, 2, 3, 4, 5, 6, 7)
			m.checkFiles(main, 1, 2, 3, 4, 5, 6, 7, 8)
			if lists, _ := filepath.Glob(pathOf(m.load().Location()) + "/metadata/snap-*"); len(lists) != 9 {
				t.Errorf("9 snapshots have the manifest lists %v", lists)
			}
		}
	}
}

// A commit with several snapshots is rebased only if each snapshot appends to the previous one, and the commit sets the branch to the
// last one.
func TestOtherSnapshotsConflictWithMaintenance(t *testing.T) {
	t.Parallel()
	for old, with := range map[string]string{
		`"operation":"append"`:            `"operation":"overwrite"`,
		`"parent-snapshot-id":6`:          `"parent-snapshot-id":5`,
		`"ref-name":"main"`:               `"ref-name":"b"`,
		`"type":"branch","snapshot-id":7`: `"type":"branch","snapshot-id":6`,
		`snap-7-x.avro`:                   `missing.avro`,
	} {
		m := newMaintainedTable(t, 2)
		body := string(m.prepareSeveral(false, 6, 7).Body)
		last := strings.LastIndex(body, old)
		succeeded(m.commit(t.Context(), m.merging()))
		_, err := m.commit(t.Context(), commitBody(t, m.id, body[:last]+with+body[last+len(old):]))
		wantKind(t, err, ledger.KindCommitFailed)
		m.c.janitorIdle(t)
		if lists, _ := filepath.Glob(pathOf(m.load().Location()) + "/metadata/*-rebased-*"); len(lists) > 0 {
			t.Errorf("with %s, the conflict has left %v", with, lists)
		}
	}
}

// An append to another branch succeeds although a maintenance commit on main has used its sequence number.
func TestAppendToBranchFollowsMaintenance(t *testing.T) {
	t.Parallel()
	m := newMaintainedTable(t, 3)
	succeeded(m.commit(t.Context(), commit(t, m.id, `[]`, `[{"action":"set-snapshot-ref","ref-name":"b","type":"branch","snapshot-id":5}]`)))
	late := m.prepare(6, "b", false)
	succeeded(m.commit(t.Context(), m.merging()))
	succeeded(m.commit(t.Context(), late))
	m.checkFiles(6, 1, 2, 3, 4, 5, 6)
	main, _ := m.load().CurrentSnapshotID()
	m.checkFiles(main, 1, 2, 3, 4, 5)
}

// A commit may be rebased over maintenance that ran meanwhile. If the commit would conflict even without that maintenance, it still gets a
// conflict.
func TestMaintenanceHidesNoConflict(t *testing.T) {
	t.Parallel()
	edit := func(m *maintainedTable, req CommitTable, old, with string) CommitTable {
		return commitBody(m.t, m.id, strings.Replace(string(req.Body), old, with, 1))
	}
	for name, meanwhile := range map[string]func(m *maintainedTable, late CommitTable) CommitTable{
		"append before": func(m *maintainedTable, late CommitTable) CommitTable {
			succeeded(m.commit(m.t.Context(), m.prepare(7, "main", false)))
			succeeded(m.commit(m.t.Context(), m.merging()))
			return late
		},
		"append after": func(m *maintainedTable, late CommitTable) CommitTable {
			succeeded(m.commit(m.t.Context(), m.merging()))
			succeeded(m.commit(m.t.Context(), m.prepare(7, "main", false)))
			return late
		},
		"another program's compaction": func(m *maintainedTable, late CommitTable) CommitTable {
			succeeded(m.commit(m.t.Context(), edit(m, m.merging(), iceberg.MaintenanceKey, "other")))
			return late
		},
		"client's compaction": func(m *maintainedTable, late CommitTable) CommitTable {
			succeeded(m.commit(m.t.Context(), m.merging()))
			return edit(m, late, `"operation":"append"`, `"operation":"replace"`)
		},
		"client needs the conflict": func(m *maintainedTable, late CommitTable) CommitTable {
			succeeded(m.commit(m.t.Context(), m.merging()))
			late.Rebase = RebaseNever
			return late
		},
		"append drops a manifest": func(m *maintainedTable, late CommitTable) CommitTable {
			location := m.load().Location() + "/metadata/snap-6-x.avro"
			list := succeeded(manifest.ReadListed(m.read(location)))
			body, _, err := manifest.ListOf(manifest.ListHeader{Version: 2, SnapshotID: 6}, list[1:])
			noError(os.WriteFile(pathOf(location), succeeded(body, err), 0o600))
			succeeded(m.commit(m.t.Context(), m.merging()))
			return late
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMaintainedTable(t, 2)
			_, err := m.commit(t.Context(), meanwhile(m, m.prepare(6, "main", false)))
			wantKind(t, err, ledger.KindCommitFailed)
		})
	}
}

// A maintenance commit is rebased over the appends that arrived while maintenance wrote its manifests. An append that was prepared before the
// maintenance commit is then rebased over that commit.
func TestMaintenanceFollowsAppends(t *testing.T) {
	t.Parallel()
	for _, version := range []int{2, 3} {
		m := newMaintainedTable(t, version)
		merging := m.merging()
		for _, id := range []int64{6, 7} {
			succeeded(m.commit(t.Context(), m.prepare(id, "main", false)))
		}
		late := m.prepare(8, "main", false)
		for range 2 {
			succeeded(m.commit(t.Context(), merging))
		}
		m.c.janitorIdle(t)
		main, _ := m.load().CurrentSnapshotID()
		m.checkFiles(main, 1, 2, 3, 4, 5, 6, 7)
		succeeded(m.commit(t.Context(), late))
		m.checkFiles(8, 1, 2, 3, 4, 5, 6, 7, 8)
		if list, _ := m.records(m.load(), 8); len(list) != 4 {
			t.Errorf("version %d: the manifests are %+v", version, list)
		}
	}
}

// A maintenance commit gets a conflict if it can't be rebased safely, for example because another commit has removed or merged manifests
// meanwhile.
func TestMaintenanceFollowsOnlyAppends(t *testing.T) {
	t.Parallel()
	appendEdited := func(edit func(list []manifest.Listed) []manifest.Listed) func(*maintainedTable) {
		return func(m *maintainedTable) {
			req, table := m.prepare(6, "main", false), m.load()
			location := table.Location() + "/metadata/snap-6-x.avro"
			body, _, err := manifest.ListOf(manifest.ListHeader{Version: 2}, edit(succeeded(manifest.ReadListed(m.read(location)))))
			noError(os.WriteFile(pathOf(location), succeeded(body, err), 0o600))
			succeeded(m.commit(m.t.Context(), req))
		}
	}
	for name, meanwhile := range map[string]func(*maintainedTable){
		"manifest removed":  appendEdited(func(list []manifest.Listed) []manifest.Listed { return list[1:] }),
		"delete files":      appendEdited(func(list []manifest.Listed) []manifest.Listed { list[5].Deletes = true; return list }),
		"older data files":  appendEdited(func(list []manifest.Listed) []manifest.Listed { list[5].MinSequenceNumber = 5; return list }),
		"manifests merged":  func(m *maintainedTable) { succeeded(m.commit(m.t.Context(), m.prepare(6, "main", true))) },
		"other maintenance": func(m *maintainedTable) { succeeded(m.commit(m.t.Context(), m.merging())) },
		"format upgraded": func(m *maintainedTable) {
			succeeded(m.commit(m.t.Context(), commit(m.t, m.id, `[]`, `[{"action":"upgrade-format-version","format-version":3}]`)))
			succeeded(m.commit(m.t.Context(), m.prepare(6, "main", false)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMaintainedTable(t, 2)
			merging := m.merging()
			meanwhile(m)
			_, err := m.commit(t.Context(), merging)
			wantKind(t, err, ledger.KindCommitFailed)
		})
	}
}

// An append is committed and rolled back, and then maintenance runs. If the client sends the append again, the append keeps its original
// manifest list.
func TestRepeatedAppendIsNotRebased(t *testing.T) {
	t.Parallel()
	m := newMaintainedTable(t, 2)
	req := m.prepare(6, "main", false)
	succeeded(m.commit(t.Context(), req))
	succeeded(m.commit(t.Context(), commit(t, m.id, `[]`, `[{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":5}]`)))
	succeeded(m.commit(t.Context(), m.merging()))
	_, _ = m.commit(t.Context(), req)
	m.c.janitorIdle(t)
	m.checkFiles(6, 1, 2, 3, 4, 5, 6)
}
