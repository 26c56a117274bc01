package manifest_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// An append to a manifest list from PyIceberg keeps the existing entries, and renumbers the new entries.
func TestAppendToListOfPyIceberg(t *testing.T) {
	t.Parallel()
	raw := sample(t, "pyiceberg_v2_list.avro")
	before, err := collect(manifest.ReadList(bytes.NewReader(raw)))
	if err != nil {
		t.Fatal(err)
	}
	const head = 7
	list, err := manifest.ReadHead(bytes.NewReader(raw), 2, head)
	if err != nil {
		t.Fatal(err)
	}
	// The client appended to the head, and another client was faster.
	file := list.Add("a-m0.avro", 8, 5, 0, 10, false).File(head, 5, 0)
	added, err := manifest.ReadAppended(file, 2, 8, 5, 0)
	if err != nil {
		t.Fatal(err)
	}
	next, ok := list.Add("b-m0.avro", 9, 5, 0, 10, false).Append(added, head, 8, 6, 0)
	if !ok {
		t.Fatal("the append is refused")
	}
	got, err := collect(manifest.ReadList(bytes.NewReader(next.File(9, 6, 0))))
	if err != nil {
		t.Fatal(err)
	}
	want := append(before,
		manifest.File{Path: "b-m0.avro", SequenceNumber: 5, SnapshotID: 9, AddedFiles: 1},
		manifest.File{Path: "a-m0.avro", SequenceNumber: 6, SnapshotID: 8, AddedFiles: 1})
	if diff := cmp.Diff(want, got); diff != "" || next.Len() != len(want) {
		t.Errorf("%d manifests: %s", next.Len(), diff)
	}
	if _, ok := list.Append(added, 5, 8, 6, 0); ok {
		t.Error("an append to an unknown snapshot is accepted")
	}
	if _, ok := manifest.NewList(2, head).Append(added, head, 8, 6, 0); ok {
		t.Error("an append to other manifests than the parent's is accepted")
	}
}

// The lists of DuckDB lack the field key_metadata. Each sample has the manifests of two snapshots, with one row each.
func TestListsOfDuckDB(t *testing.T) {
	t.Parallel()
	for version := 2; version <= 3; version++ {
		raw := sample(t, fmt.Sprintf("duckdb_v%d_list.avro", version))
		want, err := collect(manifest.ReadList(bytes.NewReader(raw)))
		if err != nil {
			t.Fatal(err)
		}
		first, second := want[0], want[1]
		head, err := manifest.ReadHead(bytes.NewReader(raw), version, second.SnapshotID)
		if err != nil {
			t.Fatal(err)
		}
		got, err := collect(manifest.ReadList(bytes.NewReader(head.File(first.SnapshotID, 2, 1))))
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("version %d, written again: %v %s", version, err, diff)
		}

		added, err := manifest.ReadAppended(raw, version, second.SnapshotID, 2, 1)
		if err != nil {
			t.Fatal(err)
		}
		other := manifest.NewList(version, -1).Add(first.Path, first.SnapshotID, 1, 0, 1, false).Add("a-m0.avro", 7, 2, 1, 10, false)
		next, ok := other.Append(added, first.SnapshotID, second.SnapshotID, 3, 11)
		if !ok {
			t.Fatal("the append is refused")
		}
		if got, err = collect(manifest.ReadList(bytes.NewReader(next.File(7, 3, 11)))); err != nil || len(got) != 3 {
			t.Fatal(got, err)
		}
		if second.SequenceNumber = 3; version > 2 {
			*second.FirstRowID = 11
		}
		if diff := cmp.Diff(second, got[2]); diff != "" {
			t.Errorf("version %d, rebased: %s", version, diff)
		}
	}
}

// A manifest that only records removed files is deleted when the snapshot that wrote it expires. Therefore the lists of later snapshots must
// omit this manifest.
func TestEmptiedManifestsStayWithTheirSnapshot(t *testing.T) {
	t.Parallel()
	check := func(list *manifest.List, want ...string) {
		t.Helper()
		files, err := collect(manifest.ReadList(bytes.NewReader(list.File(0, 0, 0))))
		var got []string
		for _, f := range files {
			got = append(got, f.Path)
		}
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%v (-want +got)\n%s", err, diff)
		}
	}
	raw := manifesttest.List(1, []manifesttest.File{{Path: "emptied", Emptied: true}, {Path: "full", Existing: 1}})
	head, err := manifest.ReadHead(bytes.NewReader(raw), 2, 1)
	if err != nil {
		t.Fatal(err)
	}
	check(head.Add("next", 2, 2, 0, 10, false), "full", "next")

	// Read the same manifests as if a compaction had written them. A compaction takes over the three rows of its parent.
	compaction, err := manifest.ReadAppended(raw, 2, 1, 1, 0)
	if err != nil {
		t.Fatal(err)
	}
	compacted, ok := manifest.NewList(2, -1).Add("old", 7, 1, 0, 3, false).Append(compaction, 7, 1, 2, 0)
	if !ok {
		t.Fatal("the compaction is refused")
	}
	check(compacted, "full", "emptied")
	check(compacted.Add("next", 2, 3, 0, 10, false), "full", "next")
}

// A snapshot that merges manifests must take over all rows of its parent.
func TestMergeOfSomeManifests(t *testing.T) {
	t.Parallel()
	first := manifest.NewList(2, -1).Add("a-m0.avro", 1, 1, 0, 10, false)
	both := first.Add("b-m0.avro", 2, 2, 0, 10, false)
	for list, want := range map[*manifest.List]bool{first: false, both: true} {
		merged, err := manifest.ReadAppended(list.Add("c-m0.avro", 3, 3, 0, 10, true).File(2, 3, 0), 2, 3, 3, 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := both.Append(merged, 2, 3, 3, 0); ok != want {
			t.Errorf("a merge of %d manifests is accepted: %t", list.Len(), ok)
		}
	}
}

// An append is accepted if its parent snapshot is 1000 snapshots behind the head, and refused at 2000. A list forgets old parents to limit its
// memory.
func TestHowLateAnAppendMayBe(t *testing.T) {
	t.Parallel()
	const late = -2 // the id of its snapshot
	list := manifest.NewList(2, 0)
	var appended []*manifest.Appended // onto each snapshot
	for id := range int64(4500) {
		a, err := manifest.ReadAppended(list.Add("late-m0.avro", late, id+1, 0, 10, false).File(id, id+1, 0), 2, late, id+1, 0)
		if err != nil {
			t.Fatal(err)
		}
		appended = append(appended, a)
		for behind, want := range map[int64]bool{0: true, 1000: true, 2000: false} {
			if parent := id - behind; parent >= 0 {
				if _, ok := list.Append(appended[parent], parent, late, id+1, 0); ok != want {
					t.Fatalf("an append to snapshot %d is accepted after snapshot %d: %t", parent, id, ok)
				}
			}
		}
		list = list.Add(fmt.Sprintf("%d-m0.avro", id+1), id+1, id+1, 0, 10, id%10 == 0)
	}
}

func TestListsThatAreNotExtended(t *testing.T) {
	t.Parallel()
	v2 := manifest.NewList(2, -1).Add("a-m0.avro", 8, 5, 0, 10, false).File(-1, 5, 0)
	for name, read := range map[string]func() error{
		"version 1": func() error {
			_, err := manifest.ReadHead(bytes.NewReader(sample(t, "pyiceberg_v1_list.avro")), 2, 1)
			return err
		},
		"version 2 after upgrade": func() error { _, err := manifest.ReadHead(bytes.NewReader(v2), 3, 1); return err },
		"old sequence number":     func() error { _, err := manifest.ReadAppended(v2, 2, 8, 6, 0); return err },
		"other row ids": func() error {
			_, err := manifest.ReadAppended(manifest.NewList(3, -1).Add("a-m0.avro", 8, 5, 70, 10, false).File(-1, 5, 70), 3, 8, 5, 60)
			return err
		},
		"nothing added": func() error { _, err := manifest.ReadAppended(v2, 2, 9, 5, 0); return err },
	} {
		if err := read(); !errors.Is(err, manifest.ErrUnsupported) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := manifest.ReadHead(bytes.NewReader(v2[:len(v2)-1]), 2, 1); !errors.Is(err, manifest.ErrMalformed) {
		t.Errorf("a cut file: %v", err)
	}
}
