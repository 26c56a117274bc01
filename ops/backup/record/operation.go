package record

import "time"

// Operation describes a long-running job on snapshots, and its current status. A client polls any node until the operation has
// ended. A broken connection does not end the operation.
type Operation struct {
	// ID ends in "@", followed by the id of the node that runs the operation.
	ID         string          `json:"id"`
	Kind       Kind            `json:"kind" schema:"enum: [create, verify]"`
	Status     OperationStatus `json:"status" schema:"enum: [waiting, running, done, failed]"`
	Node       string          `json:"node" doc:"The node that works on it."`
	Backup     string          `json:"backup" doc:"The id of the backup. Empty until it exists."`
	Phase      Phase           `json:"phase" schema:"enum: ['', writing, checking, restoring]"`
	BytesDone  int64           `json:"bytes_done"`
	BytesTotal int64           `json:"bytes_total" doc:"0 if unknown."`
	StartedAt  time.Time       `json:"started_at"`
	FinishedAt *time.Time      `json:"finished_at"`
	Error      *string         `json:"error" doc:"The reason for a failure."`
	// Manifest describes the snapshot that is created or verified. It is nil until the manifest is known.
	Manifest      *Manifest `json:"manifest"`
	StateChecksum string    `json:"state_checksum,omitempty" doc:"Checksum of the restored state."`
}

// Kind is the type of an operation.
type Kind string

// OperationStatus is the status of an operation.
type OperationStatus string

// Phase is a step of the work on a snapshot.
type Phase string
