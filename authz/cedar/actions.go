package cedar

import (
	"slices"

	"github.com/cedar-policy/cedar-go/types"

	"github.com/floeberg/floeberg/authz"
)

// ActionsOn returns the actions that apply to a kind of resource, sorted by name.
func ActionsOn(kind authz.Kind) []authz.Action {
	return slices.DeleteFunc(Actions(), func(a authz.Action) bool {
		return !slices.Contains(vocab().schema.Actions[actionUID(a)].AppliesTo.Resources, types.EntityType("Floeberg::"+kind))
	})
}
