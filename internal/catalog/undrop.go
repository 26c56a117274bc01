package catalog

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Undrop is a request to bring a dropped object back.
type Undrop struct {
	Kind ObjectKind
	Path Path
	// Dropped is from FindDropped.
	Dropped *Dropped
	// As is the name that the object gets.
	As Path
	// Force skips the check of a table's files.
	Force bool
	// MayWrite decides with which tables this one may share a folder.
	MayWrite MayWrite
}

// Undrop brings a dropped namespace, table or view back with its labels, and returns the log index of that.
func (c *Catalog) Undrop(ctx context.Context, ch ledger.Change, warehouse string, req Undrop) (uint64, error) {
	if err := CheckPath(req.Kind, req.As); err != nil {
		return 0, err
	}
	return c.changeDropped(ctx, ch, warehouse, req.Kind, req.Path, req.Dropped, func(ctx context.Context, p *plan, o *object) error {
		if o.kind == NamespaceObject {
			p.deleteDropped(o)
			return p.restoreNamespace(req.As, o.namespace)
		}
		back, err := p.undrop(o, req.As.Identifier(), req.MayWrite)
		if err != nil || req.Force || o.kind != TableObject {
			return err
		}
		t, err := p.cache.table(p.View, back.asTable())
		if err == nil {
			err = p.files.checkComplete(ctx, p.wh, back.record.GetMetadataLocation(), t, t)
		}
		if ledger.KindOf(err) == ledger.KindUnprocessable {
			return ledger.Refuse(ledger.KindUnprocessable, "Table %s stays dropped. %s. With --force it comes back as it is", o.path, ledger.MessageOf(err))
		}
		return err
	})
}

// CheckPath refuses a path that no object of a kind can have.
func CheckPath(kind ObjectKind, path Path) error {
	if kind != NamespaceObject && len(path) > 0 {
		return CheckIdentifier(path.Identifier())
	}
	if len(path) > maxNamespaceDepth {
		return tooDeep(path)
	}
	return checkNamespace(path)
}

// restoreNamespace plans a namespace with the location and the properties of an earlier one.
func (p *plan) restoreNamespace(path Path, earlier *state.Namespace) error {
	if err := p.requireFreeNamespace(path); err != nil {
		return err
	}
	rec := proto.CloneOf(earlier)
	rec.Path = path
	key := state.NamespaceKey(p.wh.Name, path)
	if p.restored == nil {
		p.restored = map[string]*state.Namespace{}
	}
	p.restored[string(key)] = rec
	p.Event(&state.Event{Kind: "namespace.undrop", Warehouse: p.wh.Name, Namespace: path})
	return p.Put(key, rec)
}

// undrop plans the return of a table or a view, and returns it as it will be. Its revision is still that of the drop.
func (p *plan) undrop(o *object, as Identifier, mayWrite MayWrite) (*object, error) {
	if _, err := p.requireFree(as, func(by holder) string {
		return string(by) + " already exists: " + as.String() + "; choose another name with --as"
	}); err != nil {
		return nil, err
	}
	if err := checkInside(p.wh, as, o.record.GetLocation()); err != nil {
		return nil, err
	}
	p.deleteDropped(o)
	back, id := *o, o.record.GetId()
	if err := p.claim(o.record.GetLocation(), id, id); err != nil {
		return nil, err
	}
	if o.kind == TableObject {
		rec, err := p.reclaimFolders(as, o.asTable().record, mayWrite)
		if err != nil {
			return nil, err
		}
		back.record = rec
	}
	p.Event(eventOf(string(o.kind)+".undrop", p.wh, as, back.record))
	return &back, p.settle(&back, as)
}

// reclaimFolders returns the record of a table that comes back, with the folders that it can have again.
func (p *plan) reclaimFolders(as Identifier, dropped *state.Table, mayWrite MayWrite) (*state.Table, error) {
	rec := proto.CloneOf(dropped)
	rec.Folders = nil
	var paths []iceberg.NamedLocation
	for _, f := range dropped.Folders {
		paths = append(paths, iceberg.NamedLocation{Field: "folder", Location: f.Location})
	}
	folders := p.foldersOf(as, rec, mayWrite)
	folders.registered = true
	if err := folders.claim(paths); err != nil {
		return nil, err
	}
	if !rec.FoldersComplete {
		p.Write(command.DeleteKey(state.FolderUpgradeKey())) // The upgrade has missed the table, and starts again.
	}
	if _, err := p.requireNoPurgeEnds(); err != nil {
		return nil, err
	}
	return rec, p.requireNoPurges(rec, nil)
}

// checkComplete refuses a dropped table whose files have changed, with KindUnprocessable. Engines may delete the files of a
// table themselves, or go on with it in another catalog. The current snapshot is that of the version wanted.
func (f *files) checkComplete(ctx context.Context, wh *WarehouseInfo, metadataFile string, t, wanted *iceberg.Table) error {
	store, err := f.store(ctx, wh.Name)
	if err != nil {
		return err
	}
	needed := []string{metadataFile}
	if id, ok := wanted.CurrentSnapshotID(); ok {
		if s, _ := t.Snapshot(id); s.ManifestList != "" {
			needed = append(needed, s.ManifestList)
		}
	}
	var missing []string
	for _, location := range needed {
		exists, err := store.Exists(ctx, location)
		if err != nil {
			return storeFailed(err, "The object store can't tell whether the table's files exist")
		}
		if !exists {
			missing = append(missing, location)
		}
	}
	if missing != nil {
		return ledger.Refuse(ledger.KindUnprocessable, "Files of the table are gone, and probably its data too: %s", strings.Join(missing, ", "))
	}
	newer, err := f.newerVersion(ctx, wh, store, metadataFile, t.UUID())
	if err == nil && newer != "" {
		err = ledger.Refuse(ledger.KindUnprocessable, "The table has a newer metadata file, so it may have been registered in this or another catalog: %s", newer)
	}
	return err
}

// comparedFiles bounds the metadata files that are read to find a newer version of a table.
const comparedFiles = 16

// newerVersion returns a metadata file of a table with a higher number than the given one beside it, or "". Other tables may
// have used the folder too, so it reads those with the next numbers, and the highest.
func (f *files) newerVersion(ctx context.Context, wh *WarehouseInfo, store Store, metadataFile, uuid string) (string, error) {
	version := iceberg.MetadataVersion(metadataFile)
	if version < 0 {
		return "", nil
	}
	var newer []string
	for file, err := range store.List(ctx, metadataFile[:strings.LastIndexByte(metadataFile, '/')]) {
		if err != nil {
			return "", storeFailed(err, "The table's metadata files can't be listed")
		}
		if iceberg.MetadataVersion(file.Location) > version {
			newer = append(newer, file.Location)
		}
	}
	slices.SortFunc(newer, func(a, b string) int { return iceberg.MetadataVersion(a) - iceberg.MetadataVersion(b) })
	if len(newer) > comparedFiles {
		newer = append(newer[:comparedFiles-1], newer[len(newer)-1])
	}
	for _, location := range newer {
		switch doc, err := f.read(ctx, wh, location, smallDocument); ledger.KindOf(err) {
		case "":
			if bytes.Contains(doc, []byte(uuid)) {
				return location, nil
			}
		case ledger.KindTooLarge:
			return location, nil
		case ledger.KindNotFound, ledger.KindInvalid:
		default:
			return "", err
		}
	}
	return "", nil
}
