package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// LabelWarnings returns warnings about the access by labels that ends or begins if a table or view moves from one name to another.
// The warnings name labels, so the caller must be allowed to make this move.
func (c *Catalog) LabelWarnings(ctx context.Context, read ledger.Read, warehouse string, from, to Identifier, may ledger.Permissions) ([]string, error) {
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return c.trial(v, wh).as(may).labelWarnings(nil, from, to)
}

// labelWarnings compares the labels that only open access under two names. The parameter own has the labels that the object is
// stored with, if they are known. They differ from those of its old name if the object is dropped.
func (p *plan) labelWarnings(own *state.Labels, from, to Identifier) ([]string, error) {
	if !p.labelsStayWithNames() {
		return nil, nil
	}
	before, err := p.openingLabelsAt(own, from, Identifier{from.Namespace, state.LastingName(from.Name)})
	if err != nil {
		return nil, err
	}
	after, err := p.openingLabelsAt(nil, to)
	if err != nil {
		return nil, err
	}
	var warnings []string
	if lost := labelsBeyond(before, after); lost != "" {
		warnings = append(warnings, "labels that give access are not copied, so these labels are missing until an owner sets them: "+lost)
	}
	if gained := labelsBeyond(after, before); gained != "" {
		warnings = append(warnings, "the new name has labels that give access, so this access begins: "+gained)
	}
	return warnings, nil
}

// openingLabelsAt returns the labels that only open access, among the given ones and those of the given names.
func (p *plan) openingLabelsAt(labels *state.Labels, names ...Identifier) (map[string]string, error) {
	for _, name := range names {
		ofName, err := p.labelsAt(name)
		if err != nil {
			return nil, err
		}
		labels = state.MergeLabels(ofName.record, labels)
	}
	return p.may.OpeningLabels(p.View, p.wh.Name, labels.GetObject())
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
