package catalog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

var routeNames = map[route]string{byCreate: "create", byCommit: "commit", byRegister: "register", byUndo: "undo"}

// violation describes how to break one rule of the gate on any route.
type violation struct {
	// good are updates of the first version that break no rule. bad are the updates that break the rule. back are commits that take bad back,
	// so that an undo can bring it again. ROOT stands for the warehouse's root.
	good, bad string
	back      []string
	// arm makes the rule apply, after the preparations. Optional.
	arm func(*gateSite)
	// refusal is a part of the rule's message. A rule that refuses nothing has an effect instead.
	refusal string
	effect  func(*gateSite) bool
	// impossible are the routes that can't break the rule. elsewhere are the excepted routes on which other code refuses.
	impossible, elsewhere route
	// name replaces the object's default name.
	name string
}

const (
	retain400Days  = `{"action":"set-properties","updates":{"floeberg.retain-rows":"400d","floeberg.retain-by":"day"}}`
	retain500Days  = `{"action":"set-properties","updates":{"floeberg.retain-rows":"500d"}}`
	retainAll      = `{"action":"remove-properties","removals":["floeberg.retain-rows","floeberg.retain-by"]}`
	upgradeTo3     = `{"action":"upgrade-format-version","format-version":3}`
	firstSnapshot  = `{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,"timestamp-ms":1,"manifest-list":"ROOT/t/1.avro"}}`
	secondSnapshot = `{"action":"add-snapshot","snapshot":{"snapshot-id":2,"sequence-number":2,"timestamp-ms":2,"manifest-list":"ROOT/t/1.avro"}}`
	keepOneView    = `{"action":"set-properties","updates":{"version.history.num-entries":"1"}}`
)

var tableViolations = map[string]violation{
	"checkFormatVersion": {
		bad: upgradeTo3, arm: (*gateSite).limitFormat, refusal: "allows tables up to version 2",
		impossible: byUndo, // It keeps the format version.
	},
	"checkClone": {
		good: setting("gc.enabled", "false"), bad: setting("gc.enabled", "true"), back: []string{setting("gc.enabled", "false")},
		arm: (*gateSite).markClone, refusal: "is a clone",
		impossible: byCreate | byUndo, // The catalog writes the first version of a clone, and an undo keeps gc.enabled=false.
	},
	"checkKnownProperties": {
		bad: setting("floeberg.maintenace", "off"), back: []string{removing("floeberg.maintenace")}, refusal: `did you mean "floeberg.maintenance"?`,
	},
	"checkEncrypted": {
		good: setting("encryption.key-id", "k"), refusal: "did not encrypt",
		bad:  `{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,"timestamp-ms":1,"manifest-list":"ROOT/t/1.avro"}},` + setting("a", "b"),
		back: []string{removing("a")},
	},
	"checkNoFork": {
		bad:  `{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,"timestamp-ms":1,"manifest-list":"ROOT/t/1.avro"}},` + setting("a", "b"),
		back: []string{removing("a")}, arm: (*gateSite).markUnfenced, refusal: "can't be written yet",
		impossible: byCreate, // Only a register imports a table.
	},
	"checkRetentionChange": {
		good: retain400Days, bad: retain500Days, back: []string{retain400Days}, arm: (*gateSite).restrict, refusal: "not an owner",
	},
	"checkRetentionValues": {
		bad: setting("floeberg.retain-rows", "soon") + "," + setting("a", "b"), back: []string{retainAll, removing("a")}, refusal: "expected days",
	},
	"checkRetentionColumn": {
		good: retain400Days, bad: tableColumns("old", "data", "day"), back: []string{retainAll, tableColumns("day", "data"), retain400Days},
		refusal: "would name another column", impossible: byCreate, // Its rule is new.
	},
	"checkInheritedProperties": {
		bad: setting("floeberg.purge-on-drop", "maybe"), back: []string{removing("floeberg.purge-on-drop")}, refusal: "floeberg.purge-on-drop",
	},
	"checkDeadlineOrphans": {
		bad: setting("floeberg.erase-within", "30d"), back: []string{setting("floeberg.erase-within", "off")}, refusal: "orphans is off",
		arm: (*gateSite).leaveOutOrphans,
	},
	"checkDeadlineExtension": {
		bad: setting("floeberg.erase-within", "off"), back: []string{removing("floeberg.erase-within")}, arm: (*gateSite).restrictUnderDeadline,
		refusal: "not an owner",
	},
	"checkExpiry": {
		good: setting("gc.enabled", "false") + "," + firstSnapshot, bad: expiring("1") + "," + setting("a", "b"), back: []string{secondSnapshot, removing("a")},
		refusal: "gc.enabled=false", impossible: byCreate, // It has no earlier snapshot.
	},
	"checkMetadataFolder": {
		bad: setting("write.metadata.path", "ROOT/other/meta"), back: []string{removing("write.metadata.path")},
		arm: (*gateSite).occupyOther, refusal: "write.metadata.path", elsewhere: byRegister,
	},
	"checkGrowth": {
		bad: setting("large", strings.Repeat("x", 300<<10)), back: []string{removing("large")},
		arm: (*gateSite).limitMemory, refusal: "too many schemas, properties or references", elsewhere: byRegister,
	},
	"checkUsable": {
		bad: tableColumns("day", "secret"), back: []string{tableColumns("day", "data")}, arm: (*gateSite).restrict, refusal: "locked out",
	},
	"checkMasksStay": {
		bad: tableColumns("day", "text") + `,{"action":"remove-schemas","schema-ids":[0]}`, arm: (*gateSite).maskData, refusal: "by its old name",
		impossible: byCreate | byUndo, // Neither removes a schema.
	},
	"moveColumnLabels": {
		bad: tableColumns("day", "text"), back: []string{tableColumns("day", "data")}, arm: (*gateSite).labelData, effect: (*gateSite).textIsLabelled,
		impossible: byCreate, // It renames no column.
	},
	"protectTableName": {
		bad: setting("a", "b"), back: []string{removing("a")}, arm: (*gateSite).labelModelByFieldID, effect: (*gateSite).modelIsLabelledByName,
		name: "model__dbt_tmp",
	},
}

var viewViolations = map[string]violation{
	"checkViewOwner": {
		bad: setting(ViewOwnerProperty, "ann"), back: []string{removing(ViewOwnerProperty)}, arm: (*gateSite).restrict, refusal: "DecideForUsers",
	},
	"checkEngineViewLocation": {
		bad: `{"action":"set-location","location":"ROOT/other/v"}`, back: []string{`{"action":"set-location","location":"ROOT/ns/v"}`},
		arm: (*gateSite).actAsEngine, refusal: "omit the location",
	},
	"checkKnownViewProperties": {
		bad: setting("floeberg.maintenace", "off"), back: []string{removing("floeberg.maintenace")}, refusal: `did you mean "floeberg.maintenance"?`,
	},
	"checkViewGrowth": {
		bad: setting("large", strings.Repeat("x", 300<<10)), back: []string{removing("large")},
		arm: (*gateSite).limitMemory, refusal: "keep fewer versions", elsewhere: byRegister,
	},
	"checkViewUsable": {
		bad: viewColumns("day", "secret"), back: []string{viewColumns("day", "data")}, arm: (*gateSite).restrict, refusal: "locked out",
	},
	"checkViewMasksStay": {
		good: keepOneView, bad: viewColumns("day", "text"), back: []string{viewColumns("day", "data")}, arm: (*gateSite).maskData,
		refusal: "by its old name", impossible: byCreate | byRegister, // Neither replaces a view.
	},
	"moveViewColumnLabels": {
		good: keepOneView, bad: viewColumns("day", "text"), back: []string{viewColumns("day", "data")}, arm: (*gateSite).labelData,
		effect: (*gateSite).textIsLabelled, impossible: byCreate | byRegister, // Neither replaces a view.
	},
	"protectViewName": {
		bad: setting("a", "b"), back: []string{removing("a")}, arm: (*gateSite).labelModelByFieldID, effect: (*gateSite).modelIsLabelledByName,
		name: "model__dbt_tmp",
	},
}

// Each rule refuses on each route, unless its line lists the route as an exception.
func TestEachRuleOnEachRoute(t *testing.T) {
	t.Parallel()
	for _, rule := range tableRules {
		tryRule(t, rule.check, rule.except, tableViolations, (*gateSite).tableRequest)
	}
	for _, rule := range viewRules {
		tryRule(t, rule.check, rule.except, viewViolations, (*gateSite).viewRequest)
	}
}

func tryRule(t *testing.T, check any, except route, violations map[string]violation, prepare func(*gateSite, route, violation) func() error) {
	t.Helper()
	function := runtime.FuncForPC(reflect.ValueOf(check).Pointer()).Name()
	name := function[strings.LastIndex(function, ".")+1:]
	v, ok := violations[name]
	if !ok {
		t.Errorf("the rule %s has no violation in this test; add one", name)
		return
	}
	for by, routeName := range routeNames {
		if v.impossible&by != 0 {
			continue
		}
		t.Run(name+"/"+routeName, func(t *testing.T) {
			t.Parallel()
			g := newGateSite(t, cmp.Or(v.name, "t"))
			request := prepare(g, by, v)
			if v.arm != nil {
				v.arm(g)
			}
			err := request()
			switch {
			case v.elsewhere&by != 0:
				if err == nil {
					t.Error("no other code refuses")
				}
			case except&by != 0:
				g.must(err)
			case v.effect != nil:
				g.must(err)
				if !v.effect(g) {
					t.Error("the rule has no effect")
				}
			case err == nil || !strings.Contains(err.Error(), v.refusal):
				t.Errorf("got %v, want a refusal with %q", err, v.refusal)
			}
		})
	}
}

// The format limit and row retention don't stop a repair or an import. The preview of a register always agrees with the register.
func TestRegisterAtTheGate(t *testing.T) {
	t.Parallel()
	imported := func(g *gateSite) {
		req := register(g.id, g.tableFile("imported", retain400Days))
		req.Imported = true
		_, err := g.c.RegisterTable(g.ctx(), ledger.Change{}, "", req)
		g.must(err)
	}
	created := func(updates string) func(*gateSite) {
		return func(g *gateSite) { g.must(g.createTable(updates)) }
	}
	damaged := func(g *gateSite) {
		g.must(g.createTable(upgradeTo3, retain400Days))
		g.propose(command.PutValue(state.HeadKey(mustLoad(g.t, g.c, "ns", "t").ID), []byte("{")))
	}
	changedImport := func(g *gateSite) {
		imported(g)
		g.must(g.commitTable(retain500Days))
	}
	for name, test := range map[string]struct {
		before        func(*gateSite)
		file, refusal string
	}{
		"first import with a rule":        {func(*gateSite) {}, retain400Days, ""},
		"first import above the limit":    {func(*gateSite) {}, upgradeTo3, "up to version 2"},
		"import follows the same rule":    {imported, retain400Days, ""},
		"import follows another rule":     {imported, retain400Days + "," + retain500Days, ""},
		"import follows an upgrade":       {imported, retain400Days + "," + upgradeTo3, "up to version 2"},
		"import overrides an owner":       {changedImport, retain400Days, "not an owner"},
		"overwrite keeps the rule":        {created(retain400Days), retain400Days, ""},
		"overwrite removes the rule":      {created(retain400Days), "", "not an owner"},
		"overwrite adds a rule":           {created(""), retain400Days, "not an owner"},
		"overwrite stays above the limit": {created(upgradeTo3), upgradeTo3, ""},
		"repair above the limit":          {damaged, upgradeTo3 + "," + retain400Days, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newGateSite(t, "t")
			test.before(g)
			g.limitFormat()
			g.restrict()
			req := RegisterTable{Identifier: g.id, MetadataLocation: g.tableFile("next", test.file), Overwrite: true}
			_, err := g.c.PreviewRegister(g.ctx(), ledger.Read{}, "", PreviewRegister{RegisterTable: req, Permissions: g.may, Walk: walkNothing})
			previewed := fmt.Sprint(err)
			_, err = g.c.RegisterTable(g.ctx(), g.change(), "", req)
			if previewed != fmt.Sprint(err) {
				t.Errorf("the preview got %s, but the register %v", previewed, err)
			}
			if test.refusal == "" {
				g.must(err)
			} else if !strings.Contains(fmt.Sprint(err), test.refusal) {
				t.Errorf("got %v, want a refusal with %q", err, test.refusal)
			}
		})
	}
}

func TestStagedCreatePassesTheGate(t *testing.T) {
	t.Parallel()
	g := newGateSite(t, "t")
	g.limitFormat()
	req := CreateTable{Identifier: g.id, Schema: json.RawMessage(testSchema), Properties: map[string]string{"format-version": "3"}, Stage: true}
	_, err := g.c.CreateTable(g.ctx(), g.change(), "", req)
	wantKind(t, err, ledger.KindInvalid)
}
