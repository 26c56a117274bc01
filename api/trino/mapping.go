package trino

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/timetext"
)

// The query parameters of the URLs that Trino calls. They must contain no secrets, because Trino shows the URLs to its users when
// a request fails.
const (
	paramCatalogs = "catalogs"
	paramOthers   = "other-catalogs"
	paramApplies  = "applies"
	// appliesBoth declares that Trino is also configured to call the URLs for row filters and masks.
	appliesBoth = "rows,masks"
)

// systemCatalog is the catalog that each Trino has.
const systemCatalog = "system"

// Mapping maps a Trino cluster's catalogs to warehouses.
type Mapping struct {
	// Warehouses has the warehouse of each catalog that floeberg serves.
	Warehouses map[string]string
	// AllowOthers gives all users all permissions in the other catalogs. Otherwise only admins can use them.
	AllowOthers bool

	// chainsRules is true if Trino's own file-based rules protect the other catalogs, which AllowOthers would otherwise open to all users.
	// The field affects only the setup instructions.
	chainsRules         bool
	appliesRestrictions bool
}

var catalogName = regexp.MustCompile(`^[a-z][a-z0-9_-]*$`)

// ParseMapping parses a list of catalogs, each in the form CATALOG=WAREHOUSE. The argument others selects the access to all other
// catalogs: "rules", "allow", "deny" or "".
func ParseMapping(catalogs []string, others string) (Mapping, error) {
	m := Mapping{Warehouses: map[string]string{}, AllowOthers: others == "allow" || others == "rules", chainsRules: others == "rules"}
	if !m.AllowOthers && cmp.Or(others, "deny") != "deny" {
		return m, fmt.Errorf("%s: expected rules, allow or deny, not %q", paramOthers, others)
	}
	for _, pair := range catalogs {
		catalog, warehouse, _ := strings.Cut(pair, "=")
		if !catalogName.MatchString(catalog) || catalog == systemCatalog || warehouse == "" {
			return m, fmt.Errorf("expected CATALOG=WAREHOUSE with a catalog in lower case other than system, such as lake=default, not %q", pair)
		}
		if m.Warehouses[catalog] != "" {
			return m, fmt.Errorf("the catalog %s is given twice", catalog)
		}
		m.Warehouses[catalog] = warehouse
	}
	return m, nil
}

// namesPointInTime reports whether a warehouse has the form NAME@TIME or NAME@REVISION.
func namesPointInTime(warehouse string) bool {
	at := strings.LastIndexByte(warehouse, '@')
	if at < 0 {
		return false
	}
	_, isRevision := timetext.ParseRevision(warehouse[at+1:])
	_, err := timetext.ParsePointInTime(warehouse[at+1:], time.Time{})
	return isRevision || err == nil
}

// CheckPresent refuses a catalog that maps to a warehouse at a past point in time, because all statements in that catalog would be denied.
func (m Mapping) CheckPresent() error {
	for _, catalog := range m.catalogs() {
		if namesPointInTime(m.Warehouses[catalog]) {
			return fmt.Errorf("access control does not work in the past, as in %s=%s: leave this catalog out, and query tables with FOR TIMESTAMP AS OF", catalog, m.Warehouses[catalog])
		}
	}
	return nil
}

func parseMapping(query url.Values) (Mapping, error) {
	m, err := ParseMapping(strings.Split(query.Get(paramCatalogs), ","), query.Get(paramOthers))
	if err != nil {
		return m, fmt.Errorf("the address is invalid, take it from floeberg trino config: %w", err)
	}
	m.appliesRestrictions = query.Get(paramApplies) == appliesBoth
	return m, nil
}

func (m Mapping) catalogs() []string { return slices.Sorted(maps.Keys(m.Warehouses)) }

// query returns the query string for the URLs that Trino calls.
func (m Mapping) query() string {
	var pairs []string
	for _, catalog := range m.catalogs() {
		pairs = append(pairs, catalog+"="+url.QueryEscape(m.Warehouses[catalog]))
	}
	out := paramCatalogs + "=" + strings.Join(pairs, ",") + "&" + paramApplies + "=" + appliesBoth
	if m.AllowOthers {
		out += "&" + paramOthers + "=allow"
	}
	return out
}
