package catalog

import (
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// checkBuildProtected refuses dbt's temporary copy of a table or view that a policy protects by its labels, because the copy has none.
func (p *plan) checkBuildProtected(build Identifier) error {
	name, isBuild := strings.CutSuffix(build.Name, state.DbtBuildSuffix)
	if !isBuild {
		return nil
	}
	for _, kind := range []ObjectKind{TableObject, ViewObject} {
		switch model, err := findObject(p.View, p.wh.Name, kind, Identifier{build.Namespace, name}.Path()); {
		case err != nil:
			return err
		case model != nil:
			return p.checkNeedsNoLabels(model, build)
		}
	}
	return nil
}

// checkNeedsNoLabels refuses to let a table or view without labels have the rows of a model, if that would lift a policy.
func (p *plan) checkNeedsNoLabels(model *object, successor Identifier) error {
	if model.labelsRevision == 0 {
		return nil
	}
	lifts, err := p.liftsPolicy(model, successor, &state.Labels{})
	if lifts {
		return ledger.Refuse(ledger.KindInvalid, "A policy protects %s by its labels, which dbt's new build would lack. "+
			"Set on_table_exists: replace for a table model. Or protect it by name, with floeberg mask create or a policy, and remove those labels", model.path.Identifier())
	}
	return err
}
