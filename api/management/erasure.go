package management

import (
	"time"

	"github.com/floeberg/floeberg/internal/base/timetext"
)

// Erasure reports the progress of physically removing a table's deleted rows and columns from the object store. Data that was deleted before
// ErasedThrough is no longer in the table's own directories. Caveats lists the exceptions.
type Erasure struct {
	WithinSeconds int64      `json:"within_seconds" doc:"The value of floeberg.erase-within, or 0."`
	ErasedThrough *time.Time `json:"erased_through" doc:"Rows and columns that were deleted before this time are in no file in the table's own directories, except as the caveats say. Null if nothing is proven."`
	BlockedBy     *string    `json:"blocked_by" doc:"What keeps that time from advancing, for people. Null if only time has to pass."`
	Caveats       []string   `json:"caveats,omitempty" doc:"What that time or the deadline does not cover, for people."`
	Overdue       bool       `json:"overdue" doc:"The deadline is missed."`
}

// Summary returns the status in one line.
func (e *Erasure) Summary() string {
	text := "not proven yet"
	if e.ErasedThrough != nil {
		text = "deletes before " + e.ErasedThrough.UTC().Format(time.RFC3339) + " are erased from the table's own directories"
	}
	if e.Overdue {
		text += "; the deadline of " + timetext.FormatDuration(time.Duration(e.WithinSeconds)*time.Second) + " is missed"
	}
	if e.BlockedBy != nil {
		text += "; blocked: " + *e.BlockedBy
	}
	for _, caveat := range e.Caveats {
		text += "; caveat: " + caveat
	}
	return text
}
