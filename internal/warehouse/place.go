package warehouse

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Limits far above real use. They keep a scan of all warehouses cheap.
const (
	maxWarehouses = 1000
	maxRoots      = 32
	maxNameBytes  = 128
)

// Places restricts the locations of warehouses that are created at run time.
type Places struct {
	// Allowed lists the locations where warehouses may use the nodes' own credentials or local directories. Without this
	// restriction, a user could create a warehouse to access any location that the nodes can access.
	Allowed []string
	// Kept are the nodes' own locations, such as the backup store. No warehouse may overlap them.
	Kept []string
}

// allowsNodeCredentials reports whether a canonical root is within an allowed location. Without this check, a user could create a
// warehouse to access any file that the nodes can access.
func (p Places) allowsNodeCredentials(root string) bool {
	return slices.ContainsFunc(p.Allowed, func(place string) bool { return storepath.Within(place, root) })
}

func invalid(format string, args ...any) error {
	return ledger.Refuse(ledger.KindInvalid, "Invalid warehouse: "+format, args...)
}

// checkName validates a warehouse's name. It allows only ASCII letters, digits, ".", "_" and "-". Other characters could make two names look
// alike, or need escaping in a URL path.
func (w *Warehouses) checkName(name string) error {
	if name == "" || len(name) > maxNameBytes {
		return invalid("name must have 1 to %d characters, not %d", maxNameBytes, len(name))
	}
	for i := range len(name) {
		c := name[i]
		word := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		if !word && (i == 0 || !strings.ContainsRune("._-", rune(c))) {
			return invalid("name %q must have ASCII letters, digits and . _ - only, a letter or digit first", name)
		}
	}
	if err := w.opts.CheckName(name); err != nil {
		return invalid("name %q %v", name, err)
	}
	return nil
}

// checkRoots returns the canonical forms of roots without duplicates.
func checkRoots(roots []string) ([]string, error) {
	if len(roots) > maxRoots {
		return nil, invalid("it has %d allowed roots; the limit is %d", len(roots), maxRoots)
	}
	var out []string
	for _, root := range roots {
		canonical, err := checkRoot(root)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(out, canonical) {
			out = append(out, canonical)
		}
	}
	return out, nil
}

func checkRoot(root string) (string, error) {
	canonical, err := storepath.Canonical(usertext.Location(root))
	if err != nil {
		return "", ledger.Refuse(ledger.KindInvalid, "Invalid warehouse: %v", err)
	}
	return canonical, nil
}

// schemeOf returns the scheme of a canonical location.
func schemeOf(root string) string {
	scheme, _, _ := strings.Cut(root, ":")
	return scheme
}

// checkPlaces refuses a root that overlaps a location which the nodes use themselves. It also refuses a root that needs the nodes'
// credentials but is outside Places.Allowed.
func (w *Warehouses) checkPlaces(rec *state.Warehouse, roots []string) error {
	own := hasOwn(rec)
	for _, root := range roots {
		if !fromSettings(rec) && schemeOf(root) != schemeOf(rec.GetRoot()) {
			return invalid("%s is in another object store than the root %s", root, rec.GetRoot())
		}
		switch {
		case slices.ContainsFunc(w.opts.Places.Kept, func(kept string) bool { return overlap(kept, root) }):
			return invalid("%s overlaps a location that the nodes use themselves", root)
		case schemeOf(root) == schemeFile && own:
			return invalid("%s is a directory and takes no credentials", root)
		case own || w.opts.Places.allowsNodeCredentials(root):
		case schemeOf(root) == schemeFile:
			return invalid("%s is a directory that --warehouse-locations does not allow: add the directory with floeberg config set warehouse-locations=LIST", root)
		default:
			return invalid("%s needs the nodes' credentials, which --warehouse-locations does not allow there: give the warehouse its own credentials, or add the location with floeberg config set warehouse-locations=LIST", root)
		}
	}
	return nil
}

const schemeFile = "file"

// overlap reports whether two canonical locations are equal or one contains the other.
func overlap(a, b string) bool { return storepath.Within(a, b) || storepath.Within(b, a) }

func rootsOf(rec *state.Warehouse) []string {
	return append([]string{rec.GetRoot()}, rec.GetAllowedRoots()...)
}

// checkOverlap refuses a warehouse whose roots overlap another warehouse's roots, since their tables could then overlap too. The
// plan fails if any warehouse changes before the plan is applied.
func checkOverlap(v *state.View, p *ledger.Plan, rec *state.Warehouse) error {
	others := 0
	for e, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if e.Record.GetName() == rec.GetName() {
			continue
		}
		others++
		for _, theirs := range rootsOf(e.Record) {
			for _, ours := range rootsOf(rec) {
				if overlap(theirs, ours) {
					// The message does not name the other warehouse: the caller may not be allowed to see it.
					return ledger.Refuse(ledger.KindWarehouseRefused, "Refused: %s overlaps a location of another warehouse: choose another prefix or bucket", ours)
				}
			}
		}
	}
	if others >= maxWarehouses {
		return ledger.Refuse(ledger.KindWarehouseRefused, "Refused: there are %d warehouses already, which is the limit", others)
	}
	return requireNoChange(p)
}

// requireNoChange makes the plan fail if any warehouse changes before the plan applies. The plan itself counts as a change of a
// warehouse, so concurrent plans with the same requirement fail.
func requireNoChange(p *ledger.Plan) error {
	key := state.WarehousesChangedKey()
	if _, err := p.RequireUnchanged(key); err != nil {
		return err
	}
	p.Write(command.PutValue(key, nil))
	return nil
}

// checkPurges refuses to remove roots while a purge is deleting files below them. The plan fails if such a deletion
// starts before the plan is applied.
func checkPurges(v *state.View, p *ledger.Plan, roots []string) error {
	for _, root := range roots {
		purges := state.PurgesBelow(root)
		empty, err := v.Empty(purges)
		if err != nil {
			return ledger.Unreadable(err)
		}
		if !empty {
			return ledger.Refuse(ledger.KindWarehouseRefused, "Refused: files of dropped tables are being deleted below %s; wait for those tasks or cancel them", root)
		}
		p.Require(command.RangeEmpty(purges.Start, purges.End))
	}
	return nil
}
