// Package cedar evaluates authorization policies in the Cedar language. It holds the schema,
// checks and compiles policies, and decides about requests. No other package uses the Cedar
// library. It does no I/O and reads no clock.
package cedar

import (
	_ "embed"
	"fmt"
	"slices"
	"sync"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/schema"
	"github.com/cedar-policy/cedar-go/x/exp/schema/resolved"

	"github.com/floeberg/floeberg/authz"
)

// SchemaText is the Cedar schema: the types, attributes and actions that policies can use.
//
//go:embed floeberg.cedarschema
var SchemaText string

// The groups of actions that policies can name.
const (
	groupRead   types.String = "Read"
	groupWrite  types.String = "Write"
	groupManage types.String = "Manage"
	groupAudit  types.String = "Audit"
	groupGrant  types.String = "Grant"
)

// vocabulary is the parsed schema.
type vocabulary struct {
	schema *resolved.Schema
	// numbers maps each action to its index in the slice "actions", which is sorted by name.
	numbers map[authz.Action]int
	actions []authz.Action
	// members maps an action, or a group of actions, to the actions that it includes.
	members map[types.EntityUID]actionSet
	// entities are the actions with their groups as parents.
	entities types.EntityMap
}

// actionSet is a set of actions by their numbers.
type actionSet [4]uint64

func (s *actionSet) add(n int)      { s[n/64] |= 1 << (n % 64) }
func (s *actionSet) has(n int) bool { return s[n/64]&(1<<(n%64)) != 0 }
func (s *actionSet) addAll(others actionSet) {
	for i := range s {
		s[i] |= others[i]
	}
}

// vocab parses the schema on first use, because most commands that link this package do not need the schema.
var vocab = sync.OnceValue(func() *vocabulary {
	v, err := readSchema(SchemaText)
	if err != nil {
		panic(fmt.Sprintf("invalid policy schema: %v", err)) // the schema is part of the binary, and tested
	}
	return v
})

func readSchema(text string) (*vocabulary, error) {
	var parsed schema.Schema
	if err := parsed.UnmarshalCedar([]byte(text)); err != nil {
		return nil, err
	}
	s, err := parsed.Resolve()
	if err != nil {
		return nil, err
	}
	v := &vocabulary{schema: s, numbers: map[authz.Action]int{}, members: map[types.EntityUID]actionSet{}, entities: types.EntityMap{}}
	for uid, action := range s.Actions {
		v.entities[uid] = action.Entity
		if action.AppliesTo != nil {
			v.actions = append(v.actions, authz.Action(uid.ID))
		}
	}
	if len(v.actions) > 64*len(actionSet{}) {
		return nil, fmt.Errorf("%d actions; the limit is %d", len(v.actions), 64*len(actionSet{}))
	}
	slices.Sort(v.actions)
	for n, action := range v.actions {
		v.numbers[action] = n
		uid := actionUID(action)
		v.join(uid, n)
		for group := range s.Actions[uid].Entity.Parents.All() {
			v.join(group, n)
		}
	}
	return v, nil
}

func (v *vocabulary) join(uid types.EntityUID, n int) {
	set := v.members[uid]
	set.add(n)
	v.members[uid] = set
}

// singleAction returns a set that contains only the action uid. The set is empty if uid is a group of actions.
func (v *vocabulary) singleAction(uid types.EntityUID) actionSet {
	var set actionSet
	if n, ok := v.numbers[authz.Action(uid.ID)]; ok && uid.Type == typeAction {
		set.add(n)
	}
	return set
}

func actionUID(a authz.Action) types.EntityUID {
	return types.NewEntityUID(typeAction, types.String(a))
}

// Actions returns all actions that policies can allow, sorted by name.
func Actions() []authz.Action { return slices.Clone(vocab().actions) }
