package maintenance

import (
	"cmp"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxPointReads is the number of tables above which eachRecord scans the records of the whole cluster.
const maxPointReads = 256

// eachRecord visits the maintenance records that exist for some tables, in any order. It passes the index of the table's id.
func eachRecord(v *state.View, ids [][]byte, visit func(int, *state.TableMaintenance)) error {
	if len(ids) > maxPointReads {
		return scanRecords(v, ids, visit)
	}
	for i, id := range ids {
		switch rec, revision, err := v.TableMaintenance(id); {
		case err != nil:
			return ledger.Unreadable(err)
		case revision != 0:
			visit(i, rec)
		}
	}
	return nil
}

func scanRecords(v *state.View, ids [][]byte, visit func(int, *state.TableMaintenance)) (failed error) {
	indexes := make(map[string]int, len(ids))
	for i, id := range ids {
		indexes[string(id)] = i
	}
	err := v.Scan(state.MaintainedTables(), func(key []byte, value state.Value) bool {
		if i, wanted := indexes[string(state.TableIDIn(key))]; wanted {
			rec := &state.TableMaintenance{}
			if failed = state.Decode(value, rec); failed == nil {
				visit(i, rec)
			}
		}
		return failed == nil
	})
	if err = cmp.Or(err, failed); err != nil {
		return ledger.Unreadable(err)
	}
	return nil
}
