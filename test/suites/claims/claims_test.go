//go:build integration || long_random

// Package claims runs random steps on tables that share directories and files. It checks three things against a model:
//   - No table loses a file.
//   - Purges leave no file behind.
//   - A principal that is restricted on a table can't get access to that table's files.
package claims

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/test/helpers/long"
)

const stepsPerRound = 125

// kind is a kind of step. The function in the field "do" performs the step and reports whether it succeeded. If the field "on" has a
// predicate, the step runs on a random table that satisfies this predicate.
type kind struct {
	name   string
	weight int
	on     func(*world, *table) bool
	do     func(*world, *table) bool
}

func isLive(_ *world, t *table) bool   { return t.status == live }
func isImport(_ *world, t *table) bool { return t.status == live && t.imported && !t.adopted }

// hasLeft selects the tables that have left the catalog and can be registered again. It excludes tables that were rolled back. A rollback leaves a
// newer metadata file behind, which would look like a commit by another catalog.
func hasLeft(w *world, t *table) bool {
	return t.status != live && !t.rolledBack && len(w.missing(&t.Table)) == 0
}

var kinds = []kind{
	{"create", 8, nil, func(w *world, _ *table) bool { return w.create(etl, false) }},
	{"staged create", 4, nil, func(w *world, _ *table) bool { return w.create(etl, true) }},
	{"append", 3, isLive, (*world).append},
	{"overwrite", 5, isLive, (*world).overwrite},
	{"failed write", 3, isLive, (*world).failWrite},
	{"add_files from a table", 7, isLive, func(w *world, t *table) bool { return w.addFiles(t, w.data) }},
	{"add_files from a raw directory", 1, isLive, func(w *world, t *table) bool { return w.addFiles(t, w.raw) }},
	{"add a directory", 1, isLive, func(w *world, t *table) bool { return w.addDirectory(etl, t) }},
	{"drop", 3, isLive, func(w *world, t *table) bool { return w.drop(etl, t, false) }},
	{"drop with purge on drop", 3, isLive, func(w *world, t *table) bool { return w.drop(etl, t, true) }},
	{"drop by Trino", 1, isLive, func(w *world, t *table) bool { return w.drop(trino, t, true) }},
	{"drop with purge", 4, isLive, (*world).dropWithPurge},
	{"purge now", 2, func(w *world, t *table) bool { return t.status == live || w.canUndrop(t) }, (*world).purgeNow},
	{"add_files during a purge", 3, func(w *world, t *table) bool { return t.status == live && len(t.Metadata.Snapshots) > 2 }, (*world).interruptPurge},
	{"undrop", 3, (*world).canUndrop, (*world).undrop},
	{"rename", 2, isLive, (*world).rename},
	{"register", 3, hasLeft, func(w *world, t *table) bool { return w.register(etl, t, nil, false) }},
	{"register with overwrite", 2, hasLeft, func(w *world, t *table) bool {
		old := pick(w, w.live()...)
		return old != nil && w.register(etl, t, old, false)
	}},
	{"register an earlier version", 1, isLive, (*world).rollBack},
	{"unregister", 1, isLive, (*world).unregister},
	{"import", 2, nil, func(w *world, _ *table) bool { return w.importNew() }},
	{"import again", 1, hasLeft, func(w *world, t *table) bool { return w.register(admin, t, nil, true) }},
	{"adopt", 2, func(_ *world, t *table) bool { return t.status == live && t.registered && !t.adopted }, (*world).adopt},
	{"unfence", 1, isImport, (*world).unregister},
	{"maintain", 4, isLive, (*world).maintain},
	{"expire a shared file", 3, isLive, func(w *world, t *table) bool {
		if !w.share(t) {
			return false
		}
		w.overwrite(t)
		before := len(w.exists)
		return w.pass(6*day) && w.maintain(t) && w.pass(9*day) && w.maintain(t) && len(w.exists) < before
	}},
	{"mask", 2, isLive, (*world).mask},
	{"forbid", 2, (*world).keepsFiles, (*world).forbid},
	{"eve creates", 4, nil, func(w *world, _ *table) bool { return w.create(eve, w.oneIn(3)) }},
	{"eve registers", 3, hasLeft, func(w *world, t *table) bool { return w.register(eve, t, nil, false) }},
	{"eve adds a directory", 2, isLive, func(w *world, t *table) bool { return w.addDirectory(eve, t) }},
	{"wait", 7, nil, func(w *world, _ *table) bool { return w.pass(pick(w, 3*time.Hour, 2*day, 4*day, 9*day)) }},
	{"wait for all delays", 1, nil, func(w *world, _ *table) bool { return w.drain() }},
	{"restart", 2, nil, func(w *world, _ *table) bool { return w.restart() }},
	{"reclaim", 2, nil, func(w *world, _ *table) bool { return w.reclaim(2) }},
}

// TestRandomClaims runs rounds of random steps, each in an empty catalog. The rounds use consecutive seeds, and the environment variable
// CLAIMS_SEED sets the first seed.
func TestRandomClaims(t *testing.T) {
	t.Parallel()
	first, err := strconv.ParseUint(cmp.Or(os.Getenv("CLAIMS_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal("CLAIMS_SEED:", err)
	}
	rounds, succeeded := long.Size(5, 40), map[string]int{}
	lacking := func() []kind { return filter(kinds, func(k kind) bool { return succeeded[k.name] == 0 }) }
	// Run extra rounds until each kind of step has succeeded once. Skip the extra rounds if any round failed or was excluded by -run.
	for i, complete := 0, true; i < rounds || complete && len(lacking()) > 0; i++ {
		if i == rounds+10 {
			t.Fatalf("no step of the kind %q has succeeded", lacking()[0].name)
		}
		seed, passed := first+uint64(i), false
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { round(t, seed, succeeded); passed = true })
		})
		complete = complete && passed
	}
	t.Log(succeeded)
}

func round(t *testing.T, seed uint64, succeeded map[string]int) {
	w := &world{
		node: newNode(t), random: rand.New(rand.NewPCG(seed, 0)), purgeDelay: []time.Duration{0, 3 * day, 10 * day}[seed%3],
		contents: map[string][]string{}, exists: map[string]bool{}, staged: map[string]bool{}, masked: map[string]bool{}, forbidden: map[string]bool{},
	}
	defer func() {
		if t.Failed() {
			t.Logf("steps:\n%s\nrepeat with: CLAIMS_SEED=%d go test -tags integration ./test/suites/claims -run 'TestRandomClaims/^%[2]d$'",
				strings.Join(w.steps, "\n"), seed)
		}
	}()
	settings := object{"purge_delay_seconds": w.purgeDelay.Seconds(), "maintenance": []string{"off", "expire,orphans"}[seed%2]}
	w.logf("warehouse: %v", settings)
	w.must(admin, "PATCH", warehousePath, settings)
	w.must(admin, "POST", "/v1/default/namespaces", object{"namespace": []string{"n"}})
	for _, directory := range []string{"raw/1", "raw/1", "raw/2"} {
		w.raw = append(w.raw, w.write(nil, w.at(directory+"/*.parquet"), []byte("rows")))
	}

	var weighted []kind
	for _, k := range kinds {
		weighted = append(weighted, slices.Repeat([]kind{k}, k.weight)...)
	}
	for step := 1; step <= stepsPerRound; {
		k, on := pick(w, weighted...), (*table)(nil)
		if k.on == nil {
			w.logf("%d. %s", step, k.name)
		} else if on = pick(w, filter(w.tables, func(t *table) bool { return k.on(w, t) })...); on != nil {
			w.logf("%d. %s %v", step, k.name, on)
		} else {
			continue
		}
		if step++; k.do(w, on) {
			succeeded[k.name]++
		}
		w.checkKept()
	}

	// A purge skips files that other tables use. Once those tables are purged too, the skipped files must be deleted.
	w.logf("wait for all delays")
	w.drain()
	for _, t := range w.live() {
		w.logf("drop with purge %v", t)
		w.dropWithPurge(t)
	}
	w.logf("reclaim all, and wait for all delays")
	w.reclaim(1)
	w.drain()
}
