package warehouse

import (
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/warehouse/defaults"
)

// NoPurgeDelayMs is the stored form of a purge delay of 0. A stored 0 means the default, because it is also
// in the record of a warehouse whose creator chose no delay.
const NoPurgeDelayMs = 1

// DefaultProperties returns the properties that each new warehouse starts with.
func DefaultProperties() map[string]string {
	return map[string]string{inherit.MetadataCodec: defaults.MetadataCodec}
}

// StoredPurgeDelay returns the stored form of a purge delay.
func StoredPurgeDelay(delay time.Duration) uint64 {
	return max(uint64(delay.Milliseconds()), NoPurgeDelayMs)
}

// PurgeDelayOf returns how long a drop with purge can be undone in a warehouse. isDefault is true if the record has no delay.
func PurgeDelayOf(rec *state.Warehouse) (delay time.Duration, isDefault bool) {
	switch ms := rec.GetPurgeDelayMs(); ms {
	case 0:
		return defaults.PurgeDelay, true
	case NoPurgeDelayMs:
		return 0, false
	default:
		return time.Duration(ms) * time.Millisecond, false
	}
}
