package iceberg

import "encoding/json"

// OnlyMaintains reports whether a change of a table does nothing but compact, expire or analyze.
// It trusts the operation that the client has declared.
func (d *Delta) OnlyMaintains() bool {
	compactions := map[int64]bool{}
	for _, raw := range d.Updates {
		var u struct {
			Action     string          `json:"action"`
			Snapshot   json.RawMessage `json:"snapshot"`
			SnapshotID int64           `json:"snapshot-id"`
		}
		if json.Unmarshal(raw, &u) != nil {
			return false
		}
		switch u.Action {
		case "add-snapshot":
			s, err := parseSnapshot(u.Snapshot)
			if err != nil || s.ChangesRows() {
				return false
			}
			compactions[s.ID] = true
		case "set-snapshot-ref":
			if !compactions[u.SnapshotID] {
				return false
			}
		case "remove-snapshots", "remove-schemas", "remove-partition-specs", "set-statistics", "remove-statistics", "set-partition-statistics", "remove-partition-statistics":
		default:
			return false
		}
	}
	return true
}
