package importer

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// fileLocations lists the directories in which a table has files.
type fileLocations struct {
	// file is the metadata file from which a node determined these directories.
	file string
	// folders are the table's own directories, beginning with its location.
	folders []management.Folder
	management.OutsideFiles
}

// preview asks a node for a dry run of registering the source's metadata file. It returns the metadata, or the error
// that the registration would fail with.
func (i *Import) preview(ctx context.Context, it *Item, overwrite bool) (json.RawMessage, error) {
	var found management.RegisterPreview
	err := i.Target.PreviewRegister(ctx, it.Name, it.file, client.PreviewOptions{Overwrite: overwrite, FindLater: it.mayHaveLeft()}, &found)
	if err != nil {
		if m := refusedLocation.FindStringSubmatch(err.Error()); m != nil {
			i.need(m[1])
		}
		return nil, err
	}
	i.record(it, &fileLocations{it.file, found.Folders, found.OutsideFiles})
	it.laterCommit = found.LaterCommit
	var table metadata
	err = json.Unmarshal(found.Metadata, &table)
	it.keepsFiles = table.keepsFiles()
	return found.Metadata, err
}

// locatePresent finds the file locations of a table that is already in the warehouse. If the locations are already known for the table's
// current metadata file, it does nothing.
func (i *Import) locatePresent(ctx context.Context, it *Item) error {
	if it.fileLocations != nil && it.fileLocations.file == it.here {
		return nil
	}
	var folders []management.Folder
	var verified management.Verification
	own, err := client.Call(ctx, i.Target, management.OpListFolders.Of(it.Name))
	if err == nil {
		folders = own.Folders
		err = i.Target.Verify(ctx, it.Name, &verified)
	}
	if client.IsForbidden(err) {
		verified.Warning, err = "its files were not checked: "+err.Error(), nil
	}
	if err == nil {
		i.record(it, &fileLocations{it.here, folders, verified.OutsideFiles})
	}
	return err
}

func (i *Import) record(it *Item, s *fileLocations) {
	it.fileLocations, it.OutsideFolders = s, nil
	for _, f := range s.OutsideFolders {
		it.OutsideFolders = append(it.OutsideFolders, f.Location)
		if f.OutsideWarehouse {
			i.need(f.Location)
		}
	}
}

// blockerFor returns the reason why the directory f can't be added to the table, or "" if it can be added.
func (i *Item) blockerFor(f management.OutsideFolder) string {
	if rival := i.rivals[f.Location]; rival != nil && f.Obstacle == "" {
		return fmt.Sprintf("%s has files there too", rival.Name)
	}
	return f.Obstacle
}

// foldersToAdd returns the directories that the import adds to a table. These directories hold files of the table, but are outside of the
// table's own directories.
func (i *Import) foldersToAdd(it *Item) (folders []string) {
	if !i.AddFolders || it.fileLocations == nil {
		return nil
	}
	for _, f := range it.fileLocations.OutsideFolders {
		if it.blockerFor(f) == "" {
			folders = append(folders, f.Location)
		}
	}
	return folders
}

// addFolders adds the directories that foldersToAdd selects to a table that is already in the warehouse.
func (i *Import) addFolders(ctx context.Context, it *Item) error {
	folders := i.foldersToAdd(it)
	if len(folders) == 0 {
		return nil
	}
	return repeat(func() error { return i.Target.AddFolders(ctx, it.Name, folders) })
}

// unreadable returns why clients can't read all files of a table after the import, or "".
func (i *Import) unreadable(it *Item) string {
	if it.fileLocations == nil {
		return ""
	}
	var reasons, addable []string
	for _, f := range it.fileLocations.OutsideFolders {
		if blocker := it.blockerFor(f); blocker != "" {
			reasons = append(reasons, fmt.Sprintf("it has files in %s, which can't be added to its directories: %s", f.Location, blocker))
		} else if !i.AddFolders {
			addable = append(addable, f.Location)
		}
	}
	if len(addable) > 0 {
		reasons = append(reasons, fmt.Sprintf("it has files outside of its directories, in %s: repeat the command with --add-folders", strings.Join(addable, ", ")))
	}
	for _, f := range it.fileLocations.folders {
		if f.Current && it.isShared(f) {
			reasons = append(reasons, fmt.Sprintf(`clients get no access to its directory %s, which it shares (see "Shared directories" in the manual)`, f.Location))
		}
	}
	return strings.Join(filled(append(reasons, it.fileLocations.Unreadable)), "; ")
}

func (i *Item) isShared(f management.Folder) bool { return f.Shared || i.rivals[f.Location] != nil }

// conclude sets an item's final Status, and adds the last remarks to its Reason.
func (i *Import) conclude(it *Item) {
	switch {
	case it.Status == Skipped && it.Fenced && !i.Unfence:
		it.remark("it is FENCED in the metastore: fix this and repeat the command with --fence, or use --unfence")
	case it.Status == Skipped, it.Status == Omitted, it.Status == Gone, it.fileLocations == nil, i.Unfence:
	default:
		if problem := i.unreadable(it); problem != "" {
			it.Status = Unreadable
			it.remark(problem)
		}
		if folders := i.foldersToAdd(it); len(folders) > 0 {
			it.remark("with the added directories " + strings.Join(folders, ", "))
		}
		for _, f := range it.fileLocations.folders {
			if !f.Current && it.isShared(f) {
				it.remark(fmt.Sprintf("clients get no access to its earlier directory %s, which it shares", f.Location))
			}
		}
		if it.neighbour != nil {
			it.remark(fmt.Sprintf("%s has files in its directory and stays at the source, so it is not adopted for maintenance, "+
				"and a DROP TABLE of that table can delete this one's files", it.neighbour.Name))
		}
		if it.lender != nil {
			it.remark(fmt.Sprintf("it uses files of %s, which stays at the source: a DROP TABLE or an overwrite of that table can delete them", it.lender.Name))
		}
		if it.keepsFiles {
			it.remark("it has gc.enabled=false, so maintenance and purges free no space; if no other table uses its files, set the property to true after the migration")
		}
		it.remark(it.fileLocations.Warning)
	}
}
