package inherit

import (
	"slices"
	"time"

	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Within returns the erasure deadline that applies. It returns 0 if there is none, or if the value is invalid.
func (c Chain) Within() time.Duration {
	text := c.Get(EraseWithin).Value
	if !iceberg.IsDeadline(text) {
		return 0
	}
	within, err := timetext.ParseDuration(text)
	if err != nil || within < time.Second {
		return 0
	}
	return within
}

// Extends reports whether c ends or lengthens the erasure deadline of the chain before.
func (c Chain) Extends(before Chain) bool {
	old, within := before.Within(), c.Within()
	return old > 0 && (within == 0 || within > old)
}

// CheckOrphans refuses a newly set erasure deadline if maintenance does not remove orphan files. The arguments are those of Check and Parts.
func (c Chain) CheckOrphans(set []string, ofWarehouse string) error {
	if !slices.Contains(set, EraseWithin) || c.Within() == 0 || HasPart(c.Parts(ofWarehouse), "orphans") {
		return nil
	}
	return ledger.Refuse(ledger.KindInvalid, "Cannot set %s: %s", EraseWithin, OrphansOff)
}

// OrphansOff says why an erasure deadline can't be met without the maintenance part "orphans", and how to turn that part on.
const OrphansOff = "the maintenance part orphans is off, so the files of a failed commit would keep deleted rows; " +
	"set the property " + Maintenance + "=all, or on a warehouse --maintenance all"
