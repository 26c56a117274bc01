package restore

import (
	"bytes"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// ownSpaces are the key spaces that describe this cluster and its nodes: the cluster's identity, decisions about members, and the positions of
// the members' audit logs. A restore does not replace these records. The lost cluster's nodes may have had the same names, so records from the
// backup could be mistaken for this cluster's records.
var ownSpaces = []state.Space{state.SpaceCluster, state.SpaceMember, state.SpaceAudit}

// preserve returns the writes that put back this cluster's own records after the state was replaced:
//   - the records in ownSpaces
//   - the API keys, so that the caller is not locked out
//   - each warehouse whose name is not in the restored state
func preserve(v *state.View, restored map[string]*state.Warehouse) ([]*command.Write, error) {
	var writes []*command.Write
	for _, space := range ownSpaces {
		r := state.SpaceRange(space)
		writes = append(writes, command.DeleteKeys(r.Start, r.End))
		if err := eachRecord(v, space, func(key []byte, value state.Value) error {
			writes = append(writes, command.PutValue(key, value.Data))
			return nil
		}); err != nil {
			return nil, err
		}
	}
	err := eachRecord(v, state.SpaceAPIKey, func(key []byte, value state.Value) error {
		rec := &state.APIKey{}
		if err := state.Decode(value, rec); err != nil {
			return err
		}
		puts, err := putAPIKey(v, key, rec)
		writes = append(writes, puts...)
		return err
	})
	if err != nil {
		return nil, err
	}
	// Keep this cluster's data keys, because the preserved warehouses' secrets may be encrypted with them. The restored state
	// determines which data key is active.
	known, err := v.DataKeys()
	if err != nil {
		return nil, err
	}
	for _, rec := range known.Keys {
		data, err := state.Encode(rec)
		if err != nil {
			return nil, err
		}
		writes = append(writes, command.PutValue(state.DataKeyKey(rec.GetId()), data))
	}
	// Ask the leader to repair timestamps that lie in the future. The backup may contain timestamps that are ahead of this cluster's clocks.
	writes = append(writes, command.PutValue(state.TimeRepairKey(), nil))
	// This write invalidates concurrent changes that depend on the list of warehouses.
	writes = append(writes, command.PutValue(state.WarehousesChangedKey(), nil))
	err = eachRecord(v, state.SpaceWarehouse, func(key []byte, value state.Value) error {
		name, err := state.WarehouseName(key)
		if err == nil && restored[name] == nil {
			// The restored history may have another warehouse of the name, so mark this one as created now.
			writes = append(writes, command.PutValue(key, value.Data), command.PutValue(state.WarehouseCreatedKey(name), nil))
		}
		return err
	})
	return writes, err
}

// putAPIKey returns the writes that store an API key's record under its state key, and the index entry for its id.
func putAPIKey(v *state.View, key []byte, rec *state.APIKey) ([]*command.Write, error) {
	data, err := state.Encode(rec)
	if err != nil {
		return nil, err
	}
	entry, err := state.Encode(&state.KeyEntry{Hash: key[1:]})
	if err != nil {
		return nil, err
	}
	kept := v.Calendar.Steady(rec.KeptUntilMs())
	return []*command.Write{command.PutExpiring(key, data, kept), command.PutExpiring(state.KeyIDKey(rec.GetId()), entry, kept)}, nil
}

// eachRecord calls fn with a copy of each record in a keyspace.
func eachRecord(v *state.View, space state.Space, fn func(key []byte, value state.Value) error) error {
	var failed error
	err := v.Scan(state.SpaceRange(space), func(key []byte, value state.Value) bool {
		value.Data = bytes.Clone(value.Data)
		failed = fn(bytes.Clone(key), value)
		return failed == nil
	})
	if err != nil {
		return err
	}
	return failed
}
