package restore

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// checkDrill refuses an ordinary restore into a cluster that runs a restore drill, because that restore would end the drill.
func checkDrill(v *state.View, q Request) error {
	if q.Drill {
		return nil
	}
	return ledger.RefuseInDrill(v)
}

// checkDrillTarget refuses a drill in the cluster that wrote the backup. It also refuses a drill in a recovered cluster. A recovered cluster
// replaces its predecessor, and a drill must not replace any cluster.
func (p *plan) checkDrillTarget(own *state.Cluster) error {
	if p.request.Drill && (p.snapshot.ClusterID == own.GetId() || len(own.GetPredecessors()) > 0) {
		return fmt.Errorf("%w: a drill makes this cluster permanently read only; start a new cluster for it, and name the original with --cluster-id", ErrBadRequest)
	}
	return nil
}

// markDrill returns the writes that mark the cluster as a drill and make its warehouses read only. They must be applied after the
// writes from preserve.
func markDrill(v *state.View, restored map[string]*state.Warehouse) ([]*command.Write, error) {
	own, _, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	own.Drill = true
	records := map[string]proto.Message{string(state.ClusterKey()): own}
	for e, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return nil, err
		}
		e.Record.ReadOnly = true
		records[string(e.Key)] = e.Record
	}
	for name, rec := range restored {
		rec.ReadOnly = true
		records[string(state.WarehouseKey(name))] = rec
	}
	var writes []*command.Write
	for key, rec := range records {
		data, err := state.Encode(rec)
		if err != nil {
			return nil, err
		}
		writes = append(writes, command.PutValue([]byte(key), data))
	}
	return writes, nil
}
