package apply

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/spelling"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
)

const riskDeletion = "this can delete data sooner"

// maxRank is larger than the depth of any namespace. A step's rank is its order within a phase, and changes of retention properties are ranked
// by namespace depth. So a step with the rank -maxRank runs before those changes, and a step with maxRank runs after them.
const maxRank = 100

func (p *plan) planProperties(ctx context.Context, s *section) {
	current := p.properties(ctx, s.place)
	for _, key := range sortedKeys(s.properties) {
		v := s.properties[key]
		text := p.wantedProperty(ctx, s, key)
		if old, isSet := current[key]; (isSet && old == text) || (key == locationProperty && s.kind == kindNamespace) {
			continue
		}
		switch err := checkProperty(key, text); {
		case err != nil:
			p.fail(v.errorf("%w", err))
		case namesSecret(key):
			p.fail(v.errorf("the property %q may be a secret, so files don't manage it: use floeberg namespace update", key))
		case s.kind == kindWarehouse && key == inherit.Maintenance:
			p.fail(v.errorf("a warehouse has its own key for this: write maintenance = %s", format(v.raw)))
		case !inherit.Applies(key) && (s.kind == kindWarehouse || strings.HasPrefix(key, "floeberg.")):
			p.fail(v.errorf("tables don't inherit the property %q%s", key, cmp.Or(spelling.Suggest(key, inherit.Names()), ": remove it")))
		}
		change := p.changeProperty(ctx, s, v, key, &text)
		if key == inherit.EraseWithin && iceberg.IsDeadline(text) {
			p.requireOrphans(ctx, s, v, change)
		}
	}
	for _, key := range sortedKeys(current) {
		isDefaultCodec := s.kind == kindWarehouse && key == inherit.MetadataCodec && current[key] == management.DefaultMetadataCodec
		switch _, listed := s.properties[key]; {
		case listed, key == locationProperty, isDefaultCodec, namesSecret(key):
		case s.claimsProperties():
			p.needsPrune(p.changeProperty(ctx, s, s.at, key, nil))
		case p.prune:
			p.warnf("%s lists no properties, so the current ones stay; properties = {} removes them", s)
		}
	}
}

// wantedProperty returns the value that a section gives to a property, with days converted to milliseconds. It returns an invalid value
// unchanged, for checkProperty to report. A value that is stored as the file has it also stays, so that applying an export changes nothing.
func (p *plan) wantedProperty(ctx context.Context, s *section, key string) string {
	text := s.properties[key].text()
	converted, err := cli.PropertyValue(key, text)
	if err != nil || text == p.properties(ctx, s.place)[key] {
		return text
	}
	return converted
}

// requireOrphans makes the step that sets an erasure deadline follow the step that turns orphan removal on. If orphan removal stays off, the
// nodes would refuse the deadline. The plan then fails, so that the run doesn't stop halfway.
func (p *plan) requireOrphans(ctx context.Context, s *section, at value, deadline *step) {
	before, after := p.fromProperties(ctx, s.place, inherit.Maintenance)
	settingBefore, settingAfter := p.maintenanceSetting(ctx, s.place)
	hasOrphans := func(property, setting string) bool {
		return inherit.HasPart(cmp.Or(property, inherit.PartsUnderDeadline(setting)), "orphans")
	}
	switch {
	case !hasOrphans(after, settingAfter):
		p.fail(at.errorf("cannot set %s: %s", inherit.EraseWithin, inherit.OrphansOff))
	case !hasOrphans(before, settingBefore):
		deadline.phase, deadline.rank = phaseDeleteData, maxRank-len(s.path)
	}
}

var keyName = regexp.MustCompile(`(?i)(api|sse)[-_.]?key`)

// namesSecret reports whether the key of a property or client setting suggests a secret value, which should stay out of Git.
func namesSecret(key string) bool { return usertext.NamesSecret(key) || keyName.MatchString(key) }

// checkProperty validates a property as the nodes do, except for the checks that need the cluster's state.
func checkProperty(key, text string) error {
	_, err := cli.PropertyValue(key, text)
	if err != nil {
		return err
	}
	if key != inherit.EraseWithin {
		return inherit.Chain{Warehouse: map[string]string{key: text}}.Check(nil, []string{key})
	}
	if iceberg.IsDeadline(text) {
		_, err = timetext.ParseDuration(text)
	}
	return err
}

// changeProperty adds a step that sets a property, or that removes the property if to is nil.
func (p *plan) changeProperty(ctx context.Context, s *section, at value, key string, to *string) *step {
	change, body := p.add(s.place, at, phaseNamespace, "remove property "+key), management.UpdateWarehouse{RemoveProperties: []string{key}}
	if to != nil {
		change.Change, body = "set property "+key+" = "+format(*to), management.UpdateWarehouse{Properties: map[string]string{key: *to}}
	}
	old, isSet := p.properties(ctx, s.place)[key]
	if isSet {
		change.Change += " (was " + format(old) + ")"
	}
	change.send = func(ctx context.Context) ([]string, error) {
		return nil, p.catalog(s.warehouse).ChangeProperties(ctx, client.KindNamespace, s.path, "", map[string]*string{key: to})
	}
	if s.kind == kindWarehouse {
		p.sendsUpdate(change, body)
	}
	if retention(key, "") == nil {
		return change
	}
	before, after := p.inherited(ctx, s.place, key)
	change.orderByRetention(key, before, after)
	// Set values from the leaves up, and then remove values from the root down. Otherwise a table could temporarily inherit a
	// value that is neither its old value nor its new value.
	if to == nil {
		change.rank += 1 + len(s.path)
	} else {
		change.rank -= len(s.path)
	}
	replacesOwnValue := old != "" && to != nil && *to != ""
	inheritsUnknownValue := !replacesOwnValue && p.warehouse(ctx, s.warehouse) == nil
	if !p.exists(ctx, s.place) {
		change.Risk = ""
	} else if to == nil || inheritsUnknownValue {
		change.Risk = riskDeletion
	}
	return change
}

// inherited returns the value that the tables in a place inherit for a property. It returns two values: the current one, and the
// one after the files are applied.
func (p *plan) inherited(ctx context.Context, on place, key string) (before, after string) {
	before, after = p.fromProperties(ctx, on, key)
	if key != inherit.Maintenance {
		return before, after
	}
	settingBefore, settingAfter := p.maintenanceSetting(ctx, on)
	return cmp.Or(before, settingBefore), cmp.Or(after, settingAfter)
}

// maintenanceSetting is like inherited, for the setting of a place's warehouse. It returns "" if the caller may not see the warehouse.
func (p *plan) maintenanceSetting(ctx context.Context, on place) (before, after string) {
	for on.kind == kindNamespace {
		on = on.parent()
	}
	if wh := p.warehouse(ctx, on.warehouse); wh != nil {
		before = wh.Maintenance
	} else if !p.exists(ctx, on) {
		before = management.DefaultMaintenance
	} else {
		return "", ""
	}
	return before, fmt.Sprint(cmp.Or[any](p.section(on).settings["maintenance"], before))
}

// fromProperties is like inherited, but ignores the warehouse's setting for maintenance.
func (p *plan) fromProperties(ctx context.Context, on place, key string) (before, after string) {
	s := p.section(on)
	if on.kind == kindNamespace {
		before, after = p.fromProperties(ctx, on.parent(), key)
	}
	current := p.properties(ctx, on)[key]
	if !s.claimsProperties() {
		return cmp.Or(current, before), cmp.Or(current, after)
	}
	return cmp.Or(current, before), cmp.Or(p.wantedProperty(ctx, s, key), after)
}

// orderByRetention sets the phase of a step that changes a property. A step that shortens the retention of data gets a later phase than the
// other steps.
func (s *step) orderByRetention(key, from, to string) {
	s.phase = phaseKeepData
	for i, before := range retention(key, from) {
		if retention(key, to)[i] < before {
			s.phase, s.Risk = phaseDeleteData, riskDeletion
		}
	}
	if key == inherit.EraseWithin { // The nodes refuse a deadline that is shorter than the retention.
		s.rank = map[phase]int{phaseKeepData: -maxRank, phaseDeleteData: maxRank}[s.phase]
	}
}

// retention converts a property's value to numbers that can be compared: a larger number means that more data is retained. It returns
// nil if the property never causes deletions.
func retention(key, text string) []int64 {
	text = strings.ToLower(cmp.Or(text, inherit.Chain{}.Get(key).Value))
	unless := func(deletes ...string) int64 {
		if slices.ContainsFunc(deletes, func(word string) bool { return strings.Contains(text, word) }) {
			return 0
		}
		return 1
	}
	n, err := strconv.ParseInt(text, 10, 64)
	switch key {
	case inherit.Maintenance:
		return []int64{unless("all", "expire"), unless("all", "orphans")}
	case inherit.GCEnabled, inherit.PurgeOnDrop, inherit.DeleteOldMetadata:
		return []int64{unless("true")}
	case inherit.MaxSnapshotAge, inherit.MinSnapshots, inherit.MetadataLogSize:
		return []int64{n}
	case inherit.EraseWithin, "purge-delay":
		d, invalid := timetext.ParseDuration(text)
		n, err = int64(d), invalid
	case inherit.MaxRefAge:
	default:
		return nil
	}
	if err != nil { // no limit
		n = math.MaxInt64
	}
	return []int64{n}
}
