package worker

import (
	"cmp"
	"context"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/wording"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// OrphanAge is how old an unused file must be to count as an orphan. Younger files may belong to a commit that is still to come.
const OrphanAge = 3 * 24 * time.Hour

const (
	// MaxOrphans is the maximum number of orphan files that one run records for later deletion.
	MaxOrphans = 50_000
	// fewOrphans is a threshold for GuardMostFilesUnused. Up to this many orphans never trigger the guard, even if the table uses fewer files.
	fewOrphans = 100
)

// flinkManifest matches the name of a manifest that Flink writes for a checkpoint, and keeps until it has committed that
// checkpoint. The name consists of the job, operator, subtask, attempt, checkpoint and counter. A dynamic sink also appends its
// UUID.
var flinkManifest = regexp.MustCompile(`^[0-9a-f]{32}-(.+-)?\d{5,}-\d+-\d+-\d{5,}(-.+)?\.avro$`)

// listing is the result of one listing of a table's location.
type listing struct {
	// unused holds the listed files that were not live when the listing began. metadata holds the listed metadata files.
	unused, metadata []storage.Object
	used             int
	// ahead is how far the store's clock was ahead of the catalog's at the last commit. It is negative if the store's clock was behind.
	ahead time.Duration
}

// removeOrphans searches for old, unreferenced files. It deletes such a file if an earlier run has recorded the file and the delete
// delay is over. It records the other files for a later run.
func (w *worker) removeOrphans(ctx context.Context, result *state.JobResult) error {
	t, err := w.loadOwner(ctx)
	if err != nil {
		return err
	}
	live := w.newLiveFiles()
	s, err := w.listLocation(ctx, t, live)
	if err != nil {
		return err
	}
	s.unused, err = w.addRecorded(ctx, t, s.unused)
	if err != nil {
		return err
	}
	// Reload the table, because the listing may include files of later commits.
	if t, err = w.loadOwner(ctx); err != nil {
		return err
	}
	if err := live.addTable(ctx, t, ignore); err != nil {
		return err
	}
	if err := live.addExpired(ctx, t.Expired); err != nil {
		return err
	}
	cutoff := t.before(OrphanAge).Add(min(0, s.ahead))
	orphans := slices.DeleteFunc(s.unused, func(o storage.Object) bool { return !o.Modified.Before(cutoff) || live.has(subject(o.Location)) })
	earlier, err := w.requireAlone(ctx, t, s.metadata, func(o storage.Object) bool { return o.Modified.Before(cutoff) })
	if err != nil {
		return err
	}
	known := recordOf(t)
	others := slices.DeleteFunc(slices.Clone(orphans), known.mayDelete)
	orphans = slices.DeleteFunc(orphans, func(o storage.Object) bool { return !known.mayDelete(o) })
	if err := w.requireNoCheckpoint(t.meta, known.guardedBy(GuardFlinkCheckpoint, orphans)); err != nil {
		return err
	}
	created := time.UnixMilli(t.CreatedMs).Add(max(0, s.ahead))
	orphans, older := w.keep(GuardOlderThanTable, orphans, func(o storage.Object) bool {
		return o.Modified.Before(created) && !known.has(o) // A recorded file has passed this guard, or an expired snapshot had it.
	})
	orphans, inherited := w.keep(GuardOtherTable, orphans, func(o storage.Object) bool { return earlier.mayNeed(o) && !known.waives(GuardOtherTable, o) })
	locations := make([]string, len(orphans))
	for i, o := range orphans {
		locations[i] = o.Location
	}
	claimed, err := w.claimed(ctx, locations, result)
	if err != nil {
		return err
	}
	orphans = slices.DeleteFunc(orphans, func(o storage.Object) bool { return claimed[o.Location] })
	suspects := known.guardedBy(GuardMostFilesUnused, orphans)
	if len(suspects) > 0 { // Among many files of a user, one with a writer's name is probably the user's too.
		suspects = slices.Concat(suspects, slices.DeleteFunc(slices.Clone(others), func(o storage.Object) bool { return o.Modified.Before(created) }))
	}
	if err := w.requireFew(suspects, s.used); err != nil {
		return err
	}
	w.orphans = orphans
	if err := w.settleOrphans(ctx, t, live, known, orphans, result); err != nil {
		return err
	}
	if len(others) > 0 {
		report(result, "left %s without the name of an Iceberg writer, such as %s", wording.Counted(len(others), "unused file"), others[0].Location)
	}
	if len(older) > 0 {
		report(result, "kept %s from before the table, such as %s; if nobody needs them, %s",
			wording.Counted(len(older), "file"), older[0].Location, w.advice(GuardOlderThanTable))
	}
	if len(inherited) > 0 {
		report(result, "kept %s that the earlier table of %s may need; if nobody needs that table, %s,%s",
			wording.Counted(len(inherited), "file"), earlier.last.Location, w.advice(GuardOlderThanTable), GuardOtherTable)
	}
	return nil
}

// keep splits the orphans into two lists. The second list has the orphans that the guard g protects from deletion, and the first list has the
// rest. If the run ignores the guard, no orphan is protected.
func (w *worker) keep(g Guard, orphans []storage.Object, protects func(storage.Object) bool) (others, kept []storage.Object) {
	others = slices.DeleteFunc(orphans, func(o storage.Object) bool {
		if w.ignores(g) || !protects(o) {
			return false
		}
		kept = append(kept, o)
		return true
	})
	return others, kept
}

// listLocation adds the table's files to the set in the parameter live, and lists the table's location. It returns a skipError if a live file
// in that location is missing from the listing. Such a mismatch can mean that the store spells paths differently from the manifests. Files in
// use could then look like orphans.
func (w *worker) listLocation(ctx context.Context, t *table, live *liveFiles) (*listing, error) {
	w.step(ctx, "orphans: reading the manifests")
	location, expected := t.Folders[:1], map[reach.Digest]struct{}{}
	err := live.addTable(ctx, t, func(f reach.File) {
		if reach.Inside(location, f.Location) {
			expected[reach.DigestOf(f.Location)] = struct{}{}
		}
	})
	if err != nil {
		return nil, err
	}
	w.step(ctx, "orphans: listing the files")
	current, _ := storepath.CanonicalObject(t.MetadataLocation) // addTable has checked it
	s, partitions, searched := &listing{}, partitionNames(t.meta), writtenDirectories(t)
	for o, err := range w.store.store.List(ctx, location[0]) {
		if err != nil {
			return nil, err
		}
		if path, err := storepath.CanonicalObject(o.Location); err != nil || path != o.Location || !reach.Inside(location, path) {
			return nil, skipErrorf(CodeFile, "the table's directory has a file whose path can't be compared with others: %q", o.Location)
		}
		delete(expected, reach.DigestOf(o.Location))
		if o.Location == current {
			s.ahead = o.Modified.Sub(time.UnixMilli(t.meta.LastUpdatedMs()))
		}
		if provenance.IsMetadataFile(o.Location) {
			s.metadata = append(s.metadata, o)
		}
		if name := subject(o.Location); live.has(name) {
			s.used++
		} else if reach.Inside(searched, name) && !isHidden(strings.TrimPrefix(name, location[0]), partitions) {
			s.unused = append(s.unused, o)
		}
	}
	if len(expected) == 0 {
		return s, nil
	}
	// Finding the name of a missing file takes a second walk.
	var example string
	err = w.newLiveFiles().addTable(ctx, t, func(f reach.File) {
		if _, missing := expected[reach.DigestOf(f.Location)]; missing {
			example = f.Location
		}
	})
	if err != nil {
		return nil, err
	}
	return nil, skipErrorf(CodeFile, "the store does not list %s of the table, such as %s", wording.Counted(len(expected), "file"), example)
}

// writtenDirectories returns the directories in which Iceberg writes a table's files: the default directories, and the directories
// that the table's properties name.
func writtenDirectories(t *table) []string {
	all := []string{t.Folders[0] + "/data", t.Folders[0] + "/metadata"}
	for _, named := range []string{dataFolder(t.meta), metadataFolder(t.meta)} {
		if directory, err := storepath.CanonicalFile(named); err == nil {
			all = append(all, directory)
		}
	}
	return all
}

// subject returns the location of the file that a Hadoop checksum file belongs to: a/b for a/.b.crc. It returns any other location unchanged.
func subject(location string) string {
	folder, name := path.Split(location)
	if inner, ok := strings.CutSuffix(name, ".crc"); ok && strings.HasPrefix(inner, ".") {
		return folder + inner[1:]
	}
	return location
}

// partitionNames returns the names of the fields of all partition specs.
func partitionNames(t *iceberg.Table) (names []string) {
	for _, spec := range t.PartitionSpecs() {
		for _, f := range spec.Fields {
			names = append(names, f.Name)
		}
	}
	return names
}

// isHidden reports whether orphan removal must ignore a path below a table's location. The file version-hint.text is hidden. A path is also
// hidden if one of its elements starts with "." or "_". Clients use such paths for their own files, such as the checkpoints of a stream. The
// directory of a partition, such as _day=1, is not hidden.
func isHidden(relative string, partitions []string) bool {
	return path.Base(relative) == "version-hint.text" || slices.ContainsFunc(strings.Split(relative, "/"), func(name string) bool {
		field, _, hasValue := strings.Cut(name, "=")
		if unescaped, err := url.QueryUnescape(field); hasValue && (slices.Contains(partitions, field) || err == nil && slices.Contains(partitions, unescaped)) {
			return false
		}
		return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_")
	})
}

// requireNoCheckpoint returns a skipError if an orphan is the manifest of a Flink checkpoint. It also returns a skipError if Flink
// keeps those manifests in another location, because any orphan may then belong to a checkpoint.
func (w *worker) requireNoCheckpoint(t *iceberg.Table, orphans []storage.Object) error {
	if elsewhere, _ := t.Property("flink.manifests.location"); elsewhere != "" && len(orphans) > 0 {
		return w.guarded(GuardFlinkCheckpoint, "flink.manifests.location hides which files the checkpoints of Flink still need; "+
			"if no Flink job will be restored from a checkpoint older than three days,")
	}
	i := slices.IndexFunc(orphans, func(o storage.Object) bool { return flinkManifest.MatchString(path.Base(o.Location)) })
	if i < 0 {
		return nil
	}
	return w.guarded(GuardFlinkCheckpoint, "a checkpoint of Flink may still need %s and its data files; if no Flink job will be restored,", orphans[i].Location)
}

// requireFew returns a skipError if the orphans outnumber the used files.
func (w *worker) requireFew(orphans []storage.Object, used int) error {
	others := 0
	for _, o := range orphans {
		if !provenance.IsMetadataFile(subject(o.Location)) {
			others++
		}
	}
	if others <= max(used, fewOrphans) {
		return nil
	}
	return w.guarded(GuardMostFilesUnused, "most files in the table's directory are unused (%d of %d, such as %s); if nobody needs them,",
		len(orphans), len(orphans)+used, orphans[0].Location)
}

// settleOrphans deletes each orphan that an earlier run has recorded, once its delete delay is over. It asks the node to record the
// other orphans.
func (w *worker) settleOrphans(ctx context.Context, t *table, live *liveFiles, known orphanRecord, orphans []storage.Object, result *state.JobResult) error {
	var due, waiting []reach.File
	for _, o := range orphans {
		if f := (reach.File{Location: o.Location, Size: o.Size}); t.OrphansDue && known.has(o) {
			due = append(due, f)
		} else {
			waiting = append(waiting, f)
		}
	}
	if err := w.deleteUnused(ctx, live, due, result); err != nil {
		return err
	}
	var digests []byte
	for _, f := range waiting[:min(len(waiting), MaxOrphans)] {
		id := reach.DigestOf(f.Location)
		digests = append(digests, id[:]...)
	}
	if wait := t.OrphansWait; len(waiting) > 0 {
		if w.IgnoresMoreThan(t.OrphansIgnored) { // Overriding an additional guard restarts the delete delay.
			wait = cmp.Or(t.NewWait, wait)
		}
		report(result, "found %s (such as %s); a later run deletes them if they stay unused %s",
			wording.Counted(len(waiting), "orphan file"), waiting[0].Location, wait)
	}
	if w.DryRun {
		return nil
	}
	if _, err := w.call(ctx, &Call{Op: OpOrphans, Digests: digests}); err != nil {
		return err
	}
	// A killed writer can leave an incomplete multipart upload, which no listing shows. Ignore an error, because not all stores allow this call.
	_, _ = w.store.store.AbortUploads(ctx, t.Folders[0], t.before(OrphanAge))
	return nil
}
