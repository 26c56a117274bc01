package audit

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// OnFailure is the behaviour while a sink fails.
type OnFailure string

// The values of OnFailure.
const (
	// Refuse refuses changes that can't be recorded.
	Refuse OnFailure = "refuse"
	// RefuseWithoutFile refuses changes that can't be recorded in the File. For the other sinks it acts as Count. If no sink is a File, it
	// acts as Refuse.
	RefuseWithoutFile OnFailure = "refuse-without-file"
	// Count allows changes that can't be recorded, and counts the lost records.
	Count OnFailure = "count"
)

// Observer has a function for each kind of event. Nil functions are skipped. The functions must not block.
type Observer struct {
	// Recorded is called for each record.
	Recorded func(Event)
	// Lost is called for records that a sink did not write.
	Lost func(sink string, n uint64)
	// Wrote is called for each attempt to write to a sink.
	Wrote func(sink string, took time.Duration, err error)
	// Refused is called for each refused change.
	Refused func()
}

func (o Observer) recorded(e Event) {
	if o.Recorded != nil {
		o.Recorded(e)
	}
}

func (o Observer) lost(sink string, n uint64) {
	if o.Lost != nil {
		o.Lost(sink, n)
	}
}

func (o Observer) wrote(sink string, took time.Duration, err error) {
	if o.Wrote != nil {
		o.Wrote(sink, took, err)
	}
}

func (o Observer) refused() {
	if o.Refused != nil {
		o.Refused()
	}
}

// Options configure a Log.
type Options struct {
	// Node is the node's id in all records. Required.
	Node string
	// Sinks receive the records. The log closes them.
	Sinks []Sink
	// OnFailure is the behaviour while a sink fails. Default Count.
	OnFailure OnFailure
	// Timeout is how long a change waits for its record, and how long a write may take before its sink counts as failed.
	// Default 10 s, because a busy disk can take seconds for one sync.
	Timeout time.Duration
	// Withdrawn returns an error if this node has stopped serving requests. If it returns an error, a change stops waiting for its audit record.
	// Optional.
	Withdrawn func() error
	// Recent is the number of records that are kept in memory for queries. These records use at most 16 MiB. Default 16384. If older records can
	// be read back from a sink, the default is 2048.
	Recent int
	// Now returns the current time. Default time.Now.
	Now func() time.Time
	// Version is the binary's version, for the first record of a process.
	Version string
	// NewFolder means that the node's data directory was empty. This is noted in the first record, so that a
	// verification can distinguish a wiped data directory from a deleted audit log.
	NewFolder bool
	// Disk watches the writes to a File if changes wait for it. Optional.
	Disk *disk.Watch
	// Logger gets a line when a sink fails and when it works again.
	Logger   *slog.Logger
	Observer Observer
}

// requires reports whether a change waits until the sink has written its record.
func (o *Options) requires(sink Sink) bool {
	if o.OnFailure == RefuseWithoutFile {
		return isFile(sink) || !slices.ContainsFunc(o.Sinks, isFile)
	}
	return o.OnFailure == Refuse
}

func isFile(sink Sink) bool {
	_, ok := sink.(*File)
	return ok
}

func (o *Options) complete() error {
	if o.Node == "" {
		return errors.New("audit: Node is missing")
	}
	if o.OnFailure == "" {
		o.OnFailure = Count
	}
	if o.Timeout <= 0 {
		o.Timeout = 10 * time.Second
	}
	if o.Withdrawn == nil {
		o.Withdrawn = func() error { return nil }
	}
	if o.Recent <= 0 {
		o.Recent = 16384
		if slices.ContainsFunc(o.Sinks, func(s Sink) bool { _, ok := s.(history); return ok }) {
			o.Recent = 2048
		}
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return nil
}
