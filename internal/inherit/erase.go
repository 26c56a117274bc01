package inherit

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// The cluster's defaults on which a deadline depends.
const (
	// DefaultHistoryAge is how long the catalog keeps its history by default. It is also the default delay before unused files are deleted.
	DefaultHistoryAge = 7 * timetext.Day
	// DefaultInterval is the time from a commit to the maintenance run that follows it.
	DefaultInterval = time.Hour
	// GatherShare sets how much longer a file may be kept after it is due for deletion: at most the delete delay divided by GatherShare. This
	// wait lets the catalog delete many files in one batch.
	GatherShare = 7
)

// maxRewrites limits how often a table is rewritten within one erasure deadline. maxAgeMs caps an age, so that sums of ages fit into
// a time.Duration.
const maxRewrites, maxAgeMs = 30, 1 << 43

// Deadline describes an erasure deadline. WithinMs is the value of the property EraseWithin, and PeriodMs is the time between two rewrites of
// the table. If there is no deadline, both are 0.
type Deadline struct{ WithinMs, PeriodMs uint64 }

// Deadline returns the erasure deadline. If the retention settings make it impossible to meet, Deadline returns both the deadline and an error.
func (c Chain) Deadline(v *state.View) (Deadline, error) {
	text := c.Get(EraseWithin).Value
	if !iceberg.IsDeadline(text) {
		return Deadline{}, nil
	}
	within := c.Within()
	if within == 0 {
		return Deadline{}, ledger.Refuse(ledger.KindInvalid, "Invalid %s %q: expected a duration such as 30d, or off", EraseWithin, usertext.Excerpt(text))
	}
	settings, _, errSettings := v.MaintenanceSettings()
	history, _, err := v.HistorySettings()
	if err = cmp.Or(err, errSettings); err != nil {
		return Deadline{}, ledger.Unreadable(err)
	}
	delay := cmp.Or(history.MaxAgeMs, uint64(DefaultHistoryAge.Milliseconds()))
	if settings.DeleteDelayMs != nil {
		delay = *settings.DeleteDelayMs
	}
	age, _ := strconv.ParseUint(c.Get(MaxSnapshotAge).Value, 10, 64) // Expiry reports an invalid value.
	// The rewrite, the expiry and the deletion can each wait for one interval.
	needed := min(age, maxAgeMs) + delay + delay/GatherShare + 3*cmp.Or(settings.IntervalMs, uint64(DefaultInterval.Milliseconds()))
	d := Deadline{WithinMs: uint64(within.Milliseconds())}
	// The spare time is the deadline minus the needed time. The period between rewrites takes one third of it. The rest is left for retries,
	// gaps between jobs, and orphan files.
	d.PeriodMs = max(d.WithinMs/maxRewrites, (d.WithinMs-min(needed, d.WithinMs))/3)
	if least := needed + needed/(maxRewrites-1); d.WithinMs < least {
		return d, ledger.Refuse(ledger.KindInvalid, "The deadline %s=%s can't be met: snapshots stay for %s, and their files for another %s. "+
			"Set at least %s, or lower %s or the delay (floeberg maintenance update --delete-delay)",
			EraseWithin, usertext.Excerpt(text), roundedUp(age), roundedUp(delay), roundedUp(least), MaxSnapshotAge)
	}
	return d, nil
}

func roundedUp(ms uint64) string {
	d, unit := time.Duration(min(ms, maxAgeMs))*time.Millisecond, time.Second
	if d > 2*timetext.Day {
		unit = timetext.Day
	}
	return timetext.FormatDuration((d + unit - 1).Truncate(unit))
}

// Parts returns the maintenance parts that are scheduled, such as "compact,expire". If a property sets the parts, Parts returns
// them unchanged. Otherwise it returns the warehouse's setting, plus the parts that an erasure deadline needs.
func (c Chain) Parts(ofWarehouse string) string {
	switch s := c.Get(Maintenance); {
	case s.Origin != FromDefault:
		return s.Value
	case !iceberg.IsDeadline(c.Get(EraseWithin).Value):
		return ofWarehouse
	}
	return PartsUnderDeadline(ofWarehouse)
}

// PartsUnderDeadline returns the parts that a warehouse's setting schedules for a table with an erasure deadline. A list doesn't get the part
// orphans, because its author has left that out on purpose.
func PartsUnderDeadline(ofWarehouse string) string {
	switch ofWarehouse {
	case "all":
		return ofWarehouse
	case "off", "":
		return "compact,expire,orphans"
	}
	parts := append(strings.Split(ofWarehouse, ","), "compact", "expire")
	slices.Sort(parts)
	return strings.Join(slices.Compact(parts), ",")
}

// HasPart reports whether a list of maintenance parts, such as "all" or "compact,expire", includes a part.
func HasPart(parts, part string) bool {
	for name := range strings.SplitSeq(strings.ToLower(parts), ",") {
		name = strings.TrimSpace(name)
		if name == part || name == "all" {
			return true
		}
	}
	return false
}
