package state

// AuditHeadsKey returns the key of an AuditHeads record, which says how far a node's audit log has been written to a sink.
func AuditHeadsKey(node, sink string) []byte {
	return appendName(appendName([]byte{byte(SpaceAudit)}, node), sink)
}

// AuditHeads returns the confirmed position of a node's audit log in a sink.
func (v *View) AuditHeads(node, sink string) (*AuditHeads, uint64, bool, error) {
	rec := &AuditHeads{}
	rev, ok, err := load(v, AuditHeadsKey(node, sink), rec)
	return rec, rev, ok, err
}

// AllAuditHeads returns the positions of all nodes' audit logs, sorted by node.
func (v *View) AllAuditHeads() ([]*AuditHeads, error) {
	var out []*AuditHeads
	for e, err := range All[AuditHeads](v, SpaceRange(SpaceAudit)) {
		if err != nil {
			return nil, err
		}
		out = append(out, e.Record)
	}
	return out, nil
}
