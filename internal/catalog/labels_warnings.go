package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// LabelWarnings returns warnings about the access by labels that ends or begins if a table or view moves from one name to another.
// The warnings name labels, so the caller must be allowed to see those of both names. If from is nil, only the new name is considered.
func (c *Catalog) LabelWarnings(
	ctx context.Context, read ledger.Read, warehouse string, from *Identifier, to Identifier, may ledger.Permissions,
) ([]string, error) {
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	p := c.trial(v, wh).as(may)
	var before *state.Labels
	if from != nil {
		before, err = p.labelsAndMasks.labelsCovering(*from)
	}
	if err != nil {
		return nil, err
	}
	return p.labelsAndMasks.labelWarnings(before, to)
}

// labelsCovering returns the labels of a name. For a temporary name of dbt, it adds those of the model.
func (lm *labelsAndMasks) labelsCovering(name Identifier) (*state.Labels, error) {
	own, err := lm.labelsAt(name)
	if err != nil {
		return nil, err
	}
	ofModel, err := lm.labelsAt(Identifier{name.Namespace, state.LastingName(name.Name)})
	if err != nil {
		return nil, err
	}
	return state.MergeLabels(ofModel.record, own.record), nil
}

// labelWarnings compares the labels that only open access: those that an object has had, and those of its new name.
func (lm *labelsAndMasks) labelWarnings(had *state.Labels, to Identifier) ([]string, error) {
	ofName, err := lm.labelsAt(to)
	if err != nil {
		return nil, err
	}
	before, err := lm.may.OpeningLabels(lm.plan.View, lm.warehouse, had.GetObject())
	if err != nil {
		return nil, err
	}
	after, err := lm.may.OpeningLabels(lm.plan.View, lm.warehouse, ofName.record.GetObject())
	if err != nil {
		return nil, err
	}
	var warnings []string
	if lost := labelsBeyond(before, after); lost != "" {
		warnings = append(warnings, "labels that give access stay with their name, so it does not have this access under the new one: "+lost)
	}
	if gained := labelsBeyond(after, before); gained != "" {
		warnings = append(warnings, "the new name has labels that give access, so this access begins: "+gained)
	}
	return warnings, nil
}

// labelsBeyond lists the labels that other lacks, as KEY=VALUE. It returns "" if there are none.
func labelsBeyond(labels, other map[string]string) string {
	var beyond []string
	for key, value := range labels {
		if label := key + "=" + value; !state.HasLabel(other, label) {
			beyond = append(beyond, label)
		}
	}
	slices.Sort(beyond)
	return strings.Join(beyond, ", ")
}
