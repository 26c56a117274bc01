//go:build integration

package claims

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const day, historyAge = 24 * time.Hour, 7 * 24 * time.Hour

// nameMapping is the table property that an engine sets when the add_files procedure imports existing data files.
const nameMapping = "schema.name-mapping.default"

type status string

const (
	live     status = "live"
	dropped  status = "dropped"  // dropped without a purge, or overwritten
	external status = "external" // unregistered, or imported and dropped: another catalog may use it
	purged   status = "purged"   // purged, or waiting for its purge
)

// table is the model of one table UUID, through all its drops and registrations.
type table struct {
	client.Table              // as last loaded
	earlier      client.Table // before its last write
	number       int
	name         string
	earlierNames []string // the table's name before each registration
	status       status
	added        []string // the directories added with `table folders --add`
	// written holds the files that the table wrote, including those of failed writes. used holds all files that it ever needed.
	written, used                                        map[string]bool
	generated, registered, imported, adopted, rolledBack bool
	// If the catalog may still have a claim for the table, the field "claims" is true. A claim records that the table has files in a directory.
	claims bool
	// These fields describe the table's last drop. The field "until" is the deadline for an undrop.
	dropID            string
	left, until       time.Time
	requested, forced bool
}

func (t *table) String() string { return fmt.Sprintf("#%d(%s %s)", t.number, t.status, t.name) }

func (t *table) mapped() bool { return t.Metadata.Properties[nameMapping] != "" }

// exempt reports whether the catalog must assume that another table or catalog may need this table's files.
func (t *table) exempt() bool { return t.mapped() || t.registered && !t.adopted }

func (t *table) directories() []string { return append([]string{t.Metadata.Location}, t.added...) }

// world is the model of one round. The model remembers the content of each manifest that the test writes. It never reads the catalog's own records
// of claims.
type world struct {
	*node
	random     *rand.Rand
	purgeDelay time.Duration
	tables     []*table
	// contents has the entries of each manifest list and manifest.
	contents map[string][]string
	// data lists all data files in the order of their creation. raw lists the data files that no table wrote.
	data, raw         []string
	exists, staged    map[string]bool
	masked, forbidden map[string]bool // by table name
	serial            int64
	steps             []string
}

func (w *world) logf(format string, args ...any) {
	w.steps = append(w.steps, strings.ReplaceAll(fmt.Sprintf(format, args...), w.at(""), ""))
}

func (w *world) at(relative string) string { return w.Root + "/default/" + relative }

func local(location string) string { return strings.TrimPrefix(location, "file://") }

func parent(location string) string { return "file://" + path.Dir(local(location)) }

func within(directory, location string) bool { return strings.HasPrefix(location+"/", directory+"/") }

// overlaps reports whether one of the directories equals, contains or lies inside one of the other directories.
func overlaps(directories []string, others ...string) bool {
	return slices.ContainsFunc(directories, func(a string) bool {
		return slices.ContainsFunc(others, func(b string) bool { return within(a, b) || within(b, a) })
	})
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !keep(x) })
}

func keys(set map[string]bool) []string { return slices.Sorted(maps.Keys(set)) }

// below returns the entries of the given manifest lists or manifests.
func (w *world) below(files ...string) (entries []string) {
	for _, file := range files {
		entries = append(entries, w.contents[file]...)
	}
	return entries
}

// needs returns the metadata file of a table, and the files of all its snapshots.
func (w *world) needs(t *client.Table) []string {
	var lists []string
	for _, s := range t.Metadata.Snapshots {
		lists = append(lists, s.ManifestList)
	}
	return slices.Concat([]string{t.MetadataLocation}, lists, w.below(lists...), w.below(w.below(lists...)...))
}

func (w *world) missing(t *client.Table) []string {
	return filter(w.needs(t), func(file string) bool { return !w.exists[file] })
}

// update sets the model's metadata of t from a response, and records the files that this metadata needs.
func (w *world) update(t *table, response *httptest.ResponseRecorder) {
	t.Table = apitest.Decode[client.Table](w.T, response)
	w.stamp(t.MetadataLocation)
	t.written[t.MetadataLocation] = true
	for _, file := range w.needs(&t.Table) {
		t.used[file] = true
	}
}

// stamp sets a new file's modification time to the virtual time, because the file system uses the real clock.
func (w *world) stamp(file string) {
	if !w.exists[file] {
		w.check(os.Chtimes(local(file), w.now(), w.now()))
		w.exists[file] = true
	}
}

func (w *world) canUndrop(t *table) bool { return t.status != live && w.now().Before(t.until) }

// keepsFiles reports whether all files of a table's snapshots must still exist.
func (w *world) keepsFiles(t *table) bool { return t.status != purged || w.canUndrop(t) }

// checkKept lets the node finish its work, and then checks that no file is lost.
func (w *world) checkKept() {
	w.settle()
	found := map[string]bool{}
	w.check(filepath.WalkDir(local(w.Root), func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			found["file://"+name] = true
			w.stamp("file://" + name)
		}
		return err
	}))
	before := w.exists
	w.exists = found
	for _, t := range w.tables {
		// A purge deletes the metadata file last, and then searches once for leftover files. If the search finds any, the table's claim may
		// remain. In two cases, the search mistakes another table's files for leftovers. In the first case, the other table's creation is staged
		// but not committed. In the second case, the purged table was added by a register request.
		if before[t.MetadataLocation] {
			t.claims = slices.ContainsFunc(keys(found), func(file string) bool {
				return t.written[file] || (t.registered || w.staged[file]) && within(t.Metadata.Location, file)
			})
		}
		if current := t.Metadata.Current(); t.status == live { // Maintenance may have expired snapshots.
			if w.update(t, w.must(admin, "GET", tablesPath+"/"+t.name, nil)); t.Metadata.Current() != current {
				w.T.Fatalf("%v has the snapshot %d instead of %d", t, t.Metadata.Current(), current)
			}
		}
		if lost := w.missing(&t.Table); len(lost) > 0 && w.keepsFiles(t) {
			w.T.Fatalf("%v has lost %v", t, lost)
		}
	}
	if lost := filter(w.raw, func(file string) bool { return !w.exists[file] }); len(lost) > 0 {
		w.T.Fatalf("the raw files %v are lost", lost)
	}
	w.skipped.Add(int64(time.Minute))
}

// touches reports whether any directory or file that the table has ever had overlaps one of the given directories; see overlaps.
func (t *table) touches(directories ...string) bool {
	return overlaps(t.directories(), directories...) || overlaps(keys(t.used), directories...)
}

// blocked reports whether the purge of t must keep all files. This happens if t may be a copy of an external table. An external table has left
// this catalog, and another catalog may use its files.
func (w *world) blocked(t *table) bool {
	return t.status == purged && t.exempt() && !t.forced &&
		slices.ContainsFunc(w.tables, func(o *table) bool { return o.status == external && o.touches(t.Metadata.Location) })
}

// checkPurged checks that each file of a purged table is deleted, or still used by another table. All delays must have
// ended.
func (w *world) checkPurged() {
	for _, t := range filter(w.tables, func(t *table) bool { return t.status == purged && !w.blocked(t) }) {
		neighbors := filter(w.tables, func(o *table) bool { return o != t && o.touches(t.Metadata.Location) })
		isUsed := func(file string) bool {
			return slices.ContainsFunc(neighbors, func(o *table) bool { return o.status != purged && o.used[file] })
		}
		// The purge of t skips files that another table still uses. A later purge needs the metadata and the manifests of t to find the skipped
		// files. So if a file was skipped, the metadata and the manifests may remain.
		keptOne := slices.ContainsFunc(keys(t.used), func(file string) bool { return within(t.Metadata.Location, file) && isUsed(file) })
		listed := t.generated && !slices.ContainsFunc(neighbors, func(o *table) bool { return overlaps(o.directories(), t.Metadata.Location) })
		needed := w.needs(&t.Table)
		for _, file := range keys(t.written) {
			// A purge finds orphan files only if it lists the directory. There are two kinds of orphans: the files of failed writes, and files that
			// snapshot expiry skipped because another table used them. If a table with a name mapping has an external neighbor, the purge deletes
			// none of the table's files.
			orphan := !t.used[file] || slices.ContainsFunc(neighbors, func(o *table) bool { return o.used[file] || t.mapped() })
			known := slices.Contains(needed, file) || !t.registered && (listed || !orphan)
			if known && w.exists[file] && !isUsed(file) && (!keptOne || path.Ext(file) == ".parquet") {
				w.T.Fatalf("%v has left %s, which no other table uses", t, file)
			}
		}
	}
}

func (w *world) restricts(as, name string) bool {
	return as == eve && (w.masked[name] || w.forbidden[name])
}

// result is the model's prediction for a request. If the field "must" is not empty, the catalog must refuse the request, and the field gives
// the reason. If the field "may" is true, a refusal is acceptable.
type result struct {
	must string
	may  bool
}

// evaluate predicts the result of a request that assigns directories to a table. If the request replaces live tables, pass them in the last
// parameter. The prediction ignores the directories of these tables.
func (w *world) evaluate(as string, directories []string, replaced ...*table) (v result) {
	for _, t := range w.tables {
		v.may = v.may || t.status == live && !slices.Contains(replaced, t) && overlaps(t.directories(), directories...)
		if slices.ContainsFunc(t.earlierNames, func(name string) bool { return w.restricts(as, name) }) {
			// This table was dropped earlier, under a name on which the principal is restricted. The claim from that drop still covers the
			// directories that the table used outside of its own location.
			borrowed := filter(keys(t.used), func(file string) bool { return !within(t.Metadata.Location, file) })
			v.may = v.may || overlaps(append(borrowed, t.added...), directories...)
		}
		if !w.restricts(as, t.name) {
			continue
		}
		v.may = v.may || t.claims && t.touches(directories...) || overlaps(t.added, directories...)
		for _, file := range w.needs(&t.Table) {
			// The catalog does not learn immediately of files that were added with add_files. It finds such a file in a later search, or when the
			// file's directory becomes one of the table's directories.
			known := t.written[file] || w.keepsFiles(t) && overlaps(t.directories(), file)
			if known && w.exists[file] && overlaps(directories, parent(file)) {
				v.must = fmt.Sprintf("%v is restricted, and has %s", t, file)
			}
		}
	}
	return v
}

// accepted checks a response against the predicted result, and reports whether the request has succeeded.
func (w *world) accepted(response *httptest.ResponseRecorder, v result) bool {
	w.T.Helper()
	ok := response.Code < 300
	if !ok {
		w.logf("    refused: %d %.110s", response.Code, strings.ReplaceAll(apitest.ErrorOf(w.T, response).Error.Message, w.at(""), ""))
	}
	switch {
	case ok && v.must != "":
		w.T.Fatalf("the request was accepted, but %s", v.must)
	case !ok && (response.Code >= 500 || v.must == "" && !v.may):
		w.T.Fatalf("the request was refused without cause: %s", response.Body)
	}
	return ok
}
