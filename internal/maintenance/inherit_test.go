package maintenance_test

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func (l *lake) setOnNamespace(name, value string) {
	l.t.Helper()
	_, err := l.cat.UpdateNamespaceProperties(l.t.Context(), ledger.Change{}, "", catalog.Namespace{"ns"}, nil, map[string]string{name: value})
	l.check(err)
}

// storeOnNamespace replaces the properties of the namespace as release 0.4 does: without validation.
func (l *lake) storeOnNamespace(name, value string) {
	ns := []string{"ns"}
	l.log.Put(l.t, state.NamespaceKey("default", ns), &state.Namespace{Path: ns, Location: l.root + "/ns", Properties: map[string]string{name: value}})
}

// storeOnTable gives t a property without validation, by a register and an adoption.
func (l *lake) storeOnTable(name, value string) {
	_, t := l.load()
	last, err := l.cat.UnregisterTable(l.t.Context(), ledger.Change{}, "", ident("t"))
	l.check(err)
	l.check(os.WriteFile(path(last.MetadataLocation), t.WithProperties(map[string]string{name: value}).Document(), 0o600))
	_, err = l.cat.RegisterTable(l.t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation})
	l.check(err)
	l.try(l.schedule.Adopt(l.t.Context(), ledger.Change{}, "", ident("t"), false))
}

func (l *lake) setOnWarehouse(name, value string) {
	l.changeWarehouse(func(w *state.Warehouse) {
		properties := map[string]string{}
		maps.Copy(properties, w.Properties)
		properties[name], w.Properties = value, properties
	})
}

func TestRetentionIsInherited(t *testing.T) {
	t.Parallel()
	const age = inherit.MaxSnapshotAge
	days := func(n time.Duration) string { return fmt.Sprint((n * day).Milliseconds()) }
	for name, c := range map[string]struct {
		set  func(*lake)
		days time.Duration
	}{
		"warehouse":            {func(l *lake) { l.setOnWarehouse(age, days(90)) }, 90},
		"namespace":            {func(l *lake) { l.setOnWarehouse(age, days(90)); l.setOnNamespace(age, days(2)) }, 2},
		"table":                {func(l *lake) { l.setOnNamespace(age, days(2)); l.set(age, days(20)) }, 20},
		"old and longer":       {func(l *lake) { l.storeOnNamespace(age, days(90)) }, 90},
		"old and shorter":      {func(l *lake) { l.storeOnNamespace(age, days(2)); l.setOnNamespace("owner", "x") }, 5},
		"old below warehouse":  {func(l *lake) { l.storeOnNamespace(age, days(20)); l.setOnWarehouse(age, days(90)) }, 90},
		"old and invalid":      {func(l *lake) { l.storeOnNamespace(age, "1d"); l.setOnNamespace("owner", "x") }, 5},
		"old, and set again":   {func(l *lake) { l.storeOnNamespace(age, days(2)); l.setOnNamespace(age, days(2)) }, 2},
		"invalid stored codec": {func(l *lake) { l.storeOnTable(inherit.MetadataCodec, "rot13") }, 5},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				c.set(l)
				l.overwrite("")
				l.overwrite("")
				l.pass(c.days*day - time.Hour)
				if got := l.maintain(maintenance.Request{Parts: []worker.Part{worker.Expire}, DryRun: true}); strings.Contains(got, "expire 1 snapshot") {
					t.Errorf("the worker has another retention: %s", got)
				}
				l.expect(worker.Expire, "expire done")
				l.wantSnapshots(1, 2)
				l.pass(2 * time.Hour)
				l.expect(worker.Expire, "expired 1 snapshot")
				if _, stored := l.load(); name != "table" && stored.Properties()[age] != "" {
					t.Error("the commit has stored an inherited property in the table")
				}
			})
		})
	}
}

func TestShorterInheritedRetentionSchedulesAQuietTable(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.keepScheduling()
		l.setNamespace("expire")
		l.overwrite("")
		l.overwrite("")
		l.live(1)
		l.wantSnapshots(1, 2)
		l.setOnNamespace(inherit.MaxSnapshotAge, fmt.Sprint((2 * day).Milliseconds()))
		l.live(2)
		l.wantSnapshots(2)
	})
}

func TestPropertiesOfMetadataFilesAreInherited(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.setOnWarehouse(inherit.MetadataCodec, "gzip")
		l.setOnWarehouse(inherit.DeleteOldMetadata, "true")
		l.setOnNamespace(inherit.MetadataLogSize, "2")
		for range 5 {
			l.overwrite("")
			settle()
		}
		if files := l.metadataFiles(); len(files) != 3 || strings.Count(fmt.Sprint(files), ".gz.metadata.json") != 3 {
			t.Errorf("want three compressed files, got %q", files)
		}
	})
}

func TestValidationKnowsTheParts(t *testing.T) {
	t.Parallel()
	values := []string{" ALL ", "off", "", "all,expire", "expire,", "expire , Orphans", "vacuum"}
	for _, part := range worker.AllParts() {
		values = append(values, string(part))
	}
	inLake(t, func(t *testing.T, l *lake) {
		for _, value := range values {
			_, got := l.cat.UpdateNamespaceProperties(t.Context(), ledger.Change{}, "", catalog.Namespace{"ns"}, nil, map[string]string{inherit.Maintenance: value})
			if _, want := worker.ParseParts(value); (got == nil) != (want == nil) {
				t.Errorf("%q: the catalog says %v, and a worker %v", value, got, want)
			}
		}
	})
}

func TestPurgeObeysInheritedGCEnabled(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.changeWarehouse(func(w *state.Warehouse) { w.PurgeDelayMs = 1000 })
		l.setOnNamespace(inherit.GCEnabled, "false")
		s := l.overwrite("")
		l.drop("t")
		_, err := l.cat.DropNamespace(t.Context(), ledger.Change{}, "", catalog.Namespace{"ns"})
		l.check(err)
		l.trimAfter(day)
		l.wantFiles([]string{s.data})
	})
}

func TestOldValuesThatKeepMoreApply(t *testing.T) {
	t.Parallel()
	for name, value := range map[string]string{inherit.GCEnabled: "false", inherit.MinSnapshots: "2"} {
		inLake(t, func(_ *testing.T, l *lake) {
			l.storeOnNamespace(name, value)
			l.overwrite("")
			l.overwrite("")
			l.pass(30 * day)
			l.maintain(only(worker.Expire))
			l.wantSnapshots(1, 2)
		})
	}
}

func TestDeadlineOffStartsNoErasure(t *testing.T) {
	t.Parallel()
	inLakeWith(t, map[string]string{inherit.EraseWithin: "off"}, func(t *testing.T, l *lake) {
		l.deleteOneRow(false)
		if got := l.maintain(only(worker.Compact)); strings.Contains(got, "rewrote") || l.erasure() != nil {
			t.Errorf("%s; %+v", got, l.erasure())
		}
	})
}
