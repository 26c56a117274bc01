package install

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/floeberg/floeberg/internal/install/bundle"
)

// Kind is the command that installs a machine.
type Kind string

// The kinds.
const (
	Init    Kind = "init"
	Join    Kind = "join"
	Restore Kind = "init --restore"
	Drill   Kind = "init --restore --drill"
)

// step is how far an installation has come.
type step int

const (
	planned    step = iota
	written         // all files exist, and now belong to the operator
	started         // the node has been in its cluster
	configured      // the catalog is set up or restored
	finished
)

// record lets a later run continue an installation. It is written before all other files.
type record struct {
	Kind Kind `json:"kind"`
	Step step `json:"step"`
	Node Node `json:"node"`
	// Options has a checksum for each flag that describes the cluster.
	Options map[string]string `json:"options,omitempty"`
	// Generated holds the checksums of the configuration files as they were written, so that a later run can detect manual edits.
	Generated []string `json:"generated,omitempty"`
	// Source is the id of the cluster that is joined or restored.
	Source string `json:"source,omitempty"`
	// Backup is the id of the backup that the restore request names if it asks for the latest state. Backup is set only if another cluster has
	// replaced Source.
	Backup string `json:"backup,omitempty"`
	// RestoreID identifies the restore, once it was requested.
	RestoreID string `json:"restore_id,omitempty"`
	// ToTime and ToIndex are the point of that restore. Both are zero for the latest state.
	ToTime  time.Time `json:"to_time,omitzero"`
	ToIndex uint64    `json:"to_index,omitempty"`
	// NoTrailers is true if the store refuses uploads with a checksum in a trailer.
	NoTrailers bool `json:"no_trailers,omitempty"`
	// Bundle holds the cluster's keys. It is removed from the record when the installation finishes.
	Bundle *bundle.Bundle `json:"bundle,omitempty"`
}

// HasRecord reports whether an installation has begun on the machine.
func (m *Machine) HasRecord() bool { return m.exists(recordFile) }

// readRecord returns nil if no installation has begun.
func (m *Machine) readRecord() (*record, error) {
	data, err := os.ReadFile(m.Root + recordFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var r record
	if err := json.Unmarshal(data, &r); err != nil || (r.Bundle == nil && r.Step < finished) {
		return nil, fmt.Errorf("%s is damaged; %s", recordFile, startOver)
	}
	return &r, nil
}

// reach records that a step is complete.
func (in *Installation) reach(s step) error {
	in.Step = max(in.Step, s)
	r := in.record
	if r.Step == finished {
		r.Bundle = nil
	}
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return in.machine.write(recordFile, data)
}

func checksum(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }
