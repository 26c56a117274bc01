//go:build integration

package maintenance_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/bare404"
	"github.com/floeberg/floeberg/test/helpers/long"
)

func TestOneBare404LeavesTheSameFiles(t *testing.T) {
	t.Parallel()
	long.UnderRace(t)
	for name, test := range map[string]func(l *lake, begin func()){
		"purge": func(l *lake, begin func()) {
			l.overwrite("", l.overwrite("").data)
			begin()
			l.drop("t")
			l.awaitDone()
			l.wantFiles(nil)
		},
		"purge beside another catalog": func(l *lake, begin func()) {
			l.overwrite("")
			fork(l)()
			all := l.files()
			begin()
			l.drop("t")
			settle()
			l.wantFiles(all)
		},
		"expiry": func(l *lake, begin func()) {
			l.overwrite("")
			kept := l.overwrite("").data
			current := l.overwrite("", kept)
			l.pass(6 * day)
			begin()
			l.expect(worker.Expire, "expired 2 snapshots")
			l.wantData(current.files(), []string{kept})
		},
		"expiry beside another catalog": func(l *lake, begin func()) {
			l.overwrite("")
			fork(l)()
			l.overwrite("")
			l.pass(6 * day)
			all := l.files()
			begin()
			l.expect(worker.Expire, "--ignore other-catalog")
			l.wantFiles(all)
		},
		"orphans": func(l *lake, begin func()) {
			current := l.overwrite("")
			l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)
			l.pass(4 * day)
			begin()
			l.expect(worker.Orphans, "found 1 orphan file")
			l.pass(time.Minute)
			l.expect(worker.Orphans, "orphans done")
			l.wantData(current.files())
		},
		"orphans beside another catalog": func(l *lake, begin func()) {
			l.overwrite("")
			fork(l)()
			l.write(l.location+"/data/"+byWriter+"theirs.parquet", nil)
			l.pass(4 * day)
			all := l.files()
			begin()
			for range 2 {
				l.expect(worker.Orphans, "--ignore other-catalog")
			}
			l.wantFiles(all)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bare404.InTurn(t, func(t *testing.T, b *bare404.Bucket) {
				synctest.Test(t, func(t *testing.T) {
					l := newLake(newSiteIn(t, b.Root+"/wh", b.Config), nil)
					l.withoutDelay()
					test(l, b.Begin)
				})
			})
		})
	}
}
