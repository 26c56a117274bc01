package importer

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// followAbsent finds the imported objects that the source has dropped or renamed, and removes or reports them.
func (i *Import) followAbsent(ctx context.Context) error {
	candidates, err := i.listCandidates(ctx)
	if err != nil {
		return err
	}
	skippedIn := map[string]*Item{}
	for _, it := range i.items {
		if it.Status == Skipped && it.file != "" && !it.Fenced {
			skippedIn[tableFolderOf(it.file)] = it
		}
	}
	for _, old := range candidates {
		if err := i.settle(ctx, old, i.removeAbsent(ctx, old, skippedIn)); err != nil {
			return err
		}
		if old.Status != "" {
			i.absent = append(i.absent, old)
		}
	}
	if !slices.ContainsFunc(i.absent, func(it *Item) bool { return it.Status == Removed }) {
		return nil
	}
	// Examine the skipped items again, because a removed object may have occupied their name or directory.
	return eachWithProgress(ctx, i, "tables and views checked again", i.items, func(ctx context.Context, it *Item) error {
		if it.Status != Skipped || it.Kind == client.KindNamespace {
			return nil
		}
		return i.settle(ctx, it, i.plan(ctx, it))
	})
}

// listCandidates returns the objects in the warehouse that the source may have dropped or renamed. If the source does not list an object, the
// object is returned with the status Absent. If the import has skipped an unfenced source item of the same name, the object is returned too,
// because the source may have reused the name for a different object.
func (i *Import) listCandidates(ctx context.Context) (all []*Item, _ error) {
	listed := map[string]*Item{}
	key := func(kind client.Kind, name client.Name) string { return string(kind) + " " + name.String() }
	for _, it := range i.items {
		listed[key(it.Kind, it.Name)] = it
	}
	namespaces, err := cli.NamespacesBelow(ctx, i.Target, nil)
	if err != nil {
		return nil, err
	}
	for _, namespace := range namespaces {
		// The map "listed" contains a namespace only if the source failed to list that namespace's contents. Its tables are then
		// unknown, and must not count as absent.
		if !i.covers(namespace) || listed[key(client.KindNamespace, namespace)] != nil {
			continue
		}
		for it, err := range (restSource{i.Target}).items(ctx, namespace, nil) {
			if err != nil {
				i.warn(fmt.Sprintf("namespace %s can't be listed here, so tables that the source has dropped stay in it", namespace))
				break
			}
			if same := listed[key(it.Kind, it.Name)]; same == nil {
				it.Status = Absent
			} else if same.Status != Skipped || same.Fenced {
				continue
			}
			all = append(all, it)
		}
	}
	return all, nil
}

// covers reports whether the import includes a namespace. If the source is a list of tables, the import includes only the namespaces that
// appear in the list.
func (i *Import) covers(namespace client.Name) bool {
	if list, ok := i.Source.(listSource); ok && list[namespace.String()] == nil {
		return false
	}
	return len(i.Namespaces) == 0 || slices.ContainsFunc(i.Namespaces, func(top client.Name) bool {
		return slices.Equal(top, namespace[:min(len(top), len(namespace))]) || (i.isMetastore() && namesDatabase(top, namespace[0]))
	})
}

// removeAbsent removes an imported object that the source no longer lists. Two conditions must hold. First, the object was not
// changed in the warehouse. Second, the source has really dropped the object (its files are gone) or renamed it (a skipped item
// uses its files under another name).
func (i *Import) removeAbsent(ctx context.Context, old *Item, skippedIn map[string]*Item) error {
	var origin management.ImportState
	if err := i.Target.Origin(ctx, old.Kind, old.Name, &origin); err != nil && !isRefusal(err) {
		return err
	}
	if (!origin.Unchanged || origin.Unmarked || origin.Adopted) && old.Kind == client.KindTable {
		old.Status = ""
		return nil
	}
	have, err := client.Load[metadata](ctx, i.Target, old.Kind, old.Name)
	if err != nil && !isRefusal(err) {
		return err
	}
	successor := skippedIn[tableFolderOf(origin.MetadataLocation)]
	var renamed *loaded
	if successor != nil && err == nil {
		renamed = i.renamedVersion(ctx, old, successor, have)
	}
	switch {
	case isRefusal(err), !origin.Unchanged && !isAsCreated(have):
		old.Status = ""
		return nil
	case len(labelSet(have.Labels)) > 0: // Policies may depend on the labels, and the source may be rebuilding the table.
		old.Reason = "the source does not list it, but it has labels; it stays until you rename, unregister or drop it"
		return nil
	case origin.FilesGone && old.Status == Absent:
		old.Reason = "the source has dropped it, and its files are gone"
	case renamed != nil:
		if err := i.checkSameAccess(ctx, old.Name, successor.Name); err != nil {
			return err
		}
		if _, err := i.preview(ctx, &Item{Kind: old.Kind, Name: successor.Name, file: successor.file}, true); client.IsForbidden(err) {
			return &itemError{Skipped, fmt.Sprintf("the source has renamed it to %s, which you may not import: ask an admin to repeat the command", successor.Name)}
		}
		// A rename is a removal and a new register, which the limit would refuse.
		// The preview does not check the limit, because it fails earlier: the old entry still has the directory.
		if limit := int(origin.MaxFormatVersion); limit != 0 && renamed.Metadata.Format > limit {
			return &itemError{Skipped, fmt.Sprintf("the source has renamed it, and the warehouse allows no new table of format %d: "+
				"run floeberg table rename %s %s, and repeat the command", renamed.Metadata.Format, old.Name, successor.Name)}
		}
		old.Reason = fmt.Sprintf("the source has renamed it to %s", successor.Name)
		if i.DryRun {
			successor.Status, successor.Reason = Importable, fmt.Sprintf("it is here as %s", old.Name)
		}
	default:
		old.Reason = "the source does not list it; it stays until you unregister or drop it"
		return nil
	}
	if old.Status = Removable; i.DryRun {
		return nil
	}
	old.Status = Removed
	return i.Target.RemoveAt(ctx, old.Kind, old.Name, origin.MetadataLocation)
}

// renamedVersion returns the source's version of a table if the source has certainly renamed it, so that old and successor describe the same table.
// Otherwise it returns nil, also if the two names differ because someone renamed the table in the warehouse.
func (i *Import) renamedVersion(ctx context.Context, old, successor *Item, have *loaded) *loaded {
	if old.Kind != client.KindTable || byName(old, successor) == 0 {
		return nil
	}
	source, err := i.readSource(ctx, &Item{Kind: old.Kind, Name: old.Name, file: successor.file}, &entry{})
	if err != nil || !strings.EqualFold(source.Metadata.TableUUID, have.Metadata.TableUUID) || source.Metadata.UpdatedMs < have.Metadata.UpdatedMs {
		return nil
	}
	history, err := client.Call(ctx, i.Target, management.OpListChanges.With(url.Values{"path": {cli.PathParam(old.Name)}}))
	if err != nil || slices.ContainsFunc(history.Changes, func(c management.Change) bool { return slices.Equal(c.From, successor.Name) }) {
		return nil
	}
	return source
}

// checkSameAccess returns an error if a rename would lift a mask or a filter, or change the grants of a table.
func (i *Import) checkSameAccess(ctx context.Context, from, to client.Name) error {
	preview, err := client.Call(ctx, i.Target, management.OpPreviewRename.With(url.Values{"path": {cli.PathParam(from)}, "to": {cli.PathParam(to)}}))
	if err != nil || len(preview.Warnings) == 0 {
		return err
	}
	return &itemError{Skipped, fmt.Sprintf("the source has renamed it, but %s. To accept that, run floeberg table rename %s %s, and repeat the command",
		strings.Join(preview.Warnings, "; "), from, to)}
}
