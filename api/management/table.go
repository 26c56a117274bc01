package management

import (
	"context"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
)

// Verification compares a table's metadata in the catalog with its metadata file.
type Verification struct {
	MetadataLocation string       `json:"metadata_location" doc:"The metadata file of the table."`
	Matches          bool         `json:"matches" doc:"The catalog has the content of the file, and the table has no files outside of its directories and no damaged ones among those checked."`
	Problem          *string      `json:"problem" doc:"Why the comparison was impossible. Null if it was possible."`
	Differences      []Difference `json:"differences" doc:"The first differences."`
	More             bool         `json:"more" doc:"There are further differences."`
	AsRegistered     bool         `json:"as_registered,omitempty" doc:"The table was registered, and has certainly had no commit in this catalog."`
	Files            *FileCheck   `json:"files,omitempty" doc:"The check of the files, if it was requested and the metadata allows it."`
	// OutsideFiles is empty if the catalog differs from the file, and after a rebuild.
	OutsideFiles
}

// Difference is a path in the document at which catalog and file differ. Missing values
// are empty, long ones are cut.
type Difference struct {
	Path    string `json:"path" doc:"The path in the document."`
	Catalog string `json:"catalog" doc:"JSON, shortened if it is long. Empty if the value is missing."`
	File    string `json:"file" doc:"JSON, shortened if it is long. Empty if the value is missing."`
}

// verifyTable shows parts of the metadata, so it requires the same rights as a load.
func (a *api) verifyTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	if _, err := c.Reading(ctx, onTable(c)); err != nil {
		return nil, err
	}
	files, err := boolParam(c, "files")
	if err != nil {
		return nil, err
	}
	found, err := a.Catalog.VerifyTable(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	out := verification(found)
	if found.Matches {
		outside, err := a.Catalog.FindOutsideFiles(ctx, c.Read, c.Param("warehouse"), c.Identifier(), c.Permissions(), walkOutside)
		if err != nil {
			return nil, err
		}
		out.OutsideFiles, out.Matches = outsideFilesOf(outside), len(outside.Folders) == 0
	}
	if files && len(found.Differences) == 0 {
		switch report, err := a.Maintenance.VerifyFiles(ctx, c.Read, c.Param("warehouse"), c.Identifier(), found); {
		case err == nil:
			out.Files, out.Matches = fileCheckOf(report), out.Matches && len(report.Defects) == 0
		case found.Problem == "": // Otherwise the problem is the better explanation.
			return nil, err
		}
	}
	return serve.JSON(found.Index, out)
}

// rebuildTable answers with the differences before the rebuild.
func (a *api) rebuildTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	before, err := a.Catalog.RebuildTable(ctx, c.Change(), c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	return serve.JSON(before.Index, verification(before))
}

func verification(found *metadata.Verification) Verification {
	out := Verification{
		MetadataLocation: found.MetadataLocation, Matches: found.Matches,
		Differences: make([]Difference, len(found.Differences)), More: found.More, AsRegistered: found.AsRegistered,
	}
	if found.Problem != "" {
		out.Problem = &found.Problem
	}
	for i, d := range found.Differences {
		out.Differences[i] = Difference(d)
	}
	return out
}
