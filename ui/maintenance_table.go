package ui

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/timetext"
)

const maintenanceProperty = "floeberg.maintenance"

// switchesTable reports whether this page turns the maintenance of one table on or off. It shares its path with the warehouse's page.
func (r *request) switchesTable() bool { return r.URL.Path == switchPath && r.URL.Query().Has("in") }

// switchTable turns a table's maintenance on or off, after a confirmation. It only sets a property, so it never adopts the table.
func (r *request) switchTable() (templ.Component, error) {
	to := r.URL.Query().Get("to")
	value := map[string]string{"on": "all", "off": "off"}[to]
	if value == "" {
		return nil, errNoPage
	}
	at, err := r.place(2)
	if err != nil {
		return nil, err
	}
	effective, err := effectiveProperties(r, at)
	if err != nil {
		return nil, err
	}
	effects := effectsOfOff(&effective)
	if to == "on" {
		effects = effectsOfOn(&effective)
	}
	effects = append(effects, "This sets the table's property "+maintenanceProperty+" to "+value+", which overrides its namespaces and its warehouse. "+
		"If a job drops and recreates the table, the new table inherits their setting again.")
	digest := fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q", effects)))
	form := func(r *request, s *subject) templ.Component { return tableSwitchForm(r, s, to, effects, digest) }
	return r.editForm(2, form, func(s *subject) (string, error) {
		next := r.pageLink(at) + "&done=set"
		switch {
		case s.properties[maintenanceProperty] == value:
			return next, nil
		case r.PostFormValue("confirmed") != digest:
			return "", errors.New("Nothing was changed. The effects have changed since you opened the page. Read them again.") //nolint:staticcheck // a sentence
		}
		return next, r.api.ChangeProperties(r.Context(), r.kind(), s.name, s.uuid, map[string]*string{maintenanceProperty: &value})
	})
}

// effectiveValue returns the value of an inherited property in lower case, or "".
func effectiveValue(e *management.EffectiveProperties, name string) string {
	i := slices.IndexFunc(e.Properties, func(p management.EffectiveProperty) bool { return p.Name == name })
	if i < 0 {
		return ""
	}
	return strings.ToLower(strings.TrimSpace(e.Properties[i].Value))
}

func isMaintenanceOn(e *management.EffectiveProperties) bool {
	return !slices.Contains([]string{"", "off"}, effectiveValue(e, maintenanceProperty))
}

func effectsOfOn(e *management.EffectiveProperties) []string {
	effects := []string{
		"From now on, small data files and manifests are merged. The rows stay the same. A concurrent DELETE, UPDATE or MERGE can fail, and must be repeated.",
	}
	if effectiveValue(e, "gc.enabled") == "false" {
		effects = append(effects, "No snapshot expires and no file is deleted, as long as the property gc.enabled is false.")
	} else {
		effects = append(effects,
			"Snapshots expire "+snapshotRetention(e)+" after a newer one replaced them, and time travel to them ends. Their files are deleted after a delay.",
			"Unused files in its data and metadata directories that are named like a writer's are deleted after a delay, once they are three days old.")
	}
	return append(effects,
		"Leave maintenance off if a writer or reader finds the table's files by their paths, such as Airbyte.",
		"This does not adopt the table. If it was registered or imported, maintenance skips it until an owner adopts it.")
}

func snapshotRetention(e *management.EffectiveProperties) string {
	ms, err := strconv.ParseUint(effectiveValue(e, "history.expire.max-snapshot-age-ms"), 10, 43) // 43 bits fit into a time.Duration
	age := time.Duration(ms) * time.Millisecond
	switch {
	case err != nil:
		return "as the table's snapshot retention says,"
	case age%day == 0:
		return counted(int(age/day), "day")
	}
	return timetext.FormatDuration(age)
}

func effectsOfOff(e *management.EffectiveProperties) (effects []string) {
	if e.Erasure != nil && e.Erasure.WithinSeconds > 0 {
		effects = append(effects, "The table has an erasure deadline. Deleted rows are no longer erased, so the deadline will be missed, which raises an alert.")
	}
	effects = append(effects,
		"Small files are no longer merged, so queries can get slower.",
		"Snapshots no longer expire, and unused files are no longer deleted, so the storage grows.")
	if e.Retention != nil {
		effects = append(effects, "Row retention does not stop. It still removes the table's old partitions every day.")
	}
	return effects
}
