package tables

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
)

func (a *API) verifyTable(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Verification], error) {
	if err := c.AuthorizeFileNames(ctx, route.OnTable(c)); err != nil {
		return nil, err
	}
	files, err := route.BoolParam(c, "files")
	if err != nil {
		return nil, err
	}
	hold, err := a.Maintenance.CheckHold(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	reply, err := a.compareTable(ctx, c, files, hold)
	if err != nil && hold != "" { // An error would make the client retry, and hide the hold.
		return route.JSON(0, management.Verification{Problem: new(ledger.MessageOf(err)), Differences: []management.Difference{}, Hold: hold})
	}
	return reply, err
}

// compareTable compares a table with its metadata file and, if files is set, checks its other files. It adds hold to the result.
func (a *API) compareTable(ctx context.Context, c *serve.Call, files bool, hold string) (*route.Reply[management.Verification], error) {
	found, err := a.Catalog.VerifyTable(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	out := verification(found)
	out.Hold = hold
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
		case found.Problem == "": // if found.Problem is set, it explains the failure better than err
			return nil, err
		}
	}
	return route.JSON(found.Index, out)
}

// rebuildTable replaces a table's metadata in the catalog with the content of the table's metadata file. The response lists how the catalog
// and the file differed before the rebuild.
func (a *API) rebuildTable(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Verification], error) {
	if err := c.RequireSourceOf(ctx, route.OnTable(c)); err != nil {
		return nil, err
	}
	before, err := a.Catalog.RebuildTable(ctx, c.Change(), c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	return route.JSON(before.Index, verification(before))
}

func verification(found *metadata.Verification) management.Verification {
	out := management.Verification{
		MetadataLocation: found.MetadataLocation, Matches: found.Matches,
		Differences: make([]management.Difference, len(found.Differences)), More: found.More, AsRegistered: found.AsRegistered,
	}
	if found.Problem != "" {
		out.Problem = &found.Problem
	}
	for i, d := range found.Differences {
		out.Differences[i] = management.Difference(d)
	}
	return out
}
