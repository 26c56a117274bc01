package management

import (
	"context"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
)

// AdoptTable confirms for good that no other catalog uses a registered table.
type AdoptTable struct {
	DryRun bool `json:"dry_run,omitempty" nullable:"true"`
}

// Adoption is the answer to AdoptTable.
type Adoption struct {
	Needed bool `json:"needed" doc:"False if the table was created in this catalog, or was adopted before."`
}

func (a *api) adoptTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body AdoptTable
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	needed, err := a.Maintenance.Adopt(ctx, c.Change(), c.Param("warehouse"), c.Identifier(), body.DryRun)
	return jsonReply(Adoption{needed}, err)
}
