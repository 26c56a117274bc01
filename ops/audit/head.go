package audit

import "time"

// Head describes the position up to which a node's audit log is known to be written to one sink. The cluster stores the Head in the
// replicated state.
type Head struct {
	Node  string     `json:"node"`
	Sink  string     `json:"sink" schema:"enum: [file, stdout, syslog]"`
	Kept  uint64     `json:"kept" doc:"The oldest record that the settings do not allow to delete. 0 if unknown."`
	Began *time.Time `json:"began,omitempty" doc:"When the log began in an empty data directory, if that is known."`
	Runs  []RunHead  `json:"runs" doc:"The processes that wrote the log."`
}

// RunHead is the position of the records of one process.
type RunHead struct {
	Run     string    `json:"run"`
	First   uint64    `json:"first" doc:"The number of its first record."`
	Seq     uint64    `json:"seq" doc:"The number of the last known record."`
	Hash    string    `json:"hash" doc:"SHA-256 of that record's line."`
	Time    time.Time `json:"time"`
	Emptied bool      `json:"emptied,omitempty" doc:"The data directory was emptied after these records, and a new log began."`
}
