package ledger

import "github.com/floeberg/floeberg/fsm/state"

// DrillRefusal returns the refusal of a request that could affect production from a restore drill.
func DrillRefusal() error {
	return Refuse(KindReadOnly, "Forbidden: this cluster is a restore drill, which stays read only; for a writable cluster, restore into a new one without --drill")
}

// RefuseInDrill returns DrillRefusal if the cluster is a restore drill.
func RefuseInDrill(v *state.View) error {
	switch drill, err := v.IsDrill(); {
	case err != nil:
		return Unreadable(err)
	case drill:
		return DrillRefusal()
	}
	return nil
}
