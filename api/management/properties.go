package management

import (
	"context"

	"github.com/floeberg/floeberg/api/serve"
)

// EffectiveProperties has the properties that the catalog acts on for a table.
type EffectiveProperties struct {
	Properties []EffectiveProperty `json:"properties"`
	Erasure    *Erasure            `json:"erasure,omitempty" doc:"Absent if the table has neither floeberg.erase-within nor had a rewrite."`
}

// EffectiveProperty is a property of a table after inheritance.
type EffectiveProperty struct {
	Name      string   `json:"name"`
	Value     string   `json:"value"`
	Origin    string   `json:"origin" schema:"enum: [table, namespace, warehouse, default]"`
	Namespace []string `json:"namespace,omitempty" doc:"The namespace that is the origin."`
	Ignored   []string `json:"ignored_namespace,omitempty" doc:"A namespace whose value was set before release 0.5, and has no effect until it is set again."`
	Exemption string   `json:"exemption,omitempty" doc:"Why the value is false although the origin sets it to true."`
}

func (a *api) showEffectiveProperties(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	if _, err := c.Reading(ctx, onTable(c)); err != nil {
		return nil, err
	}
	settings, index, err := a.Catalog.EffectiveProperties(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	erasure, err := a.Maintenance.Erasure(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	if erasure != nil && erasure.BlockedBy != "" && c.Restricted(ctx, onTable(c)) { // Paths have partition values.
		erasure.BlockedBy = "the reason is shown only to those who may read the whole table"
	}
	out := EffectiveProperties{Erasure: erasureOf(erasure)}
	for _, s := range settings {
		out.Properties = append(out.Properties, EffectiveProperty{s.Name, s.Value, string(s.Origin), s.Namespace, s.Ignored, s.Exemption})
	}
	return serve.JSON(index, out)
}
