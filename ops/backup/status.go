package backup

import (
	"fmt"
	"time"
)

// Status is one node's view of the cluster's snapshots.
type Status struct {
	// Store is their location.
	Store string `json:"store"`
	// Newest is nil if there is no snapshot or the store has not been listed yet.
	Newest *Manifest `json:"newest"`
	// AgeSeconds is the age of the newest snapshot; 0 if nothing has changed since, nil if there is none.
	AgeSeconds *float64 `json:"age_seconds"`
	// Writing is true while this node writes a snapshot.
	Writing bool `json:"writing"`
	// Failures is the number of consecutive failed uploads of this node, LastError the error of the last one.
	Failures  int     `json:"failures"`
	LastError *string `json:"last_error"`
	// Warnings are problems that operators should look into.
	Warnings []string `json:"warnings"`
	// Hints are the same without names and addresses, for unauthenticated readers.
	Hints []string `json:"-"`
}

// overdue is the age from which a snapshot is too old. It exceeds the interval, because the next snapshot has to be
// written first.
func (k *Keeper) overdue() time.Duration {
	return k.opts.Interval + max(k.opts.Interval/2, time.Minute)
}

// Status returns this node's view, without asking other nodes.
func (k *Keeper) Status() Status {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := Status{Store: k.opts.Root, Newest: k.newest, Writing: k.writing, Failures: k.failures, Warnings: []string{}}
	warn := func(hint, detail string) {
		s.Hints = append(s.Hints, hint)
		s.Warnings = append(s.Warnings, hint+detail)
	}
	if k.failed != nil {
		text := k.failed.Error()
		s.LastError = &text
		warn("backups can't be written to the backup store", fmt.Sprintf(" (%d attempts): %s", k.failures, text))
	}
	if k.listFailed != nil {
		warn("the backup store can't be read", ": "+k.listFailed.Error())
	}
	switch {
	case k.newest != nil:
		age := time.Duration(0)
		if k.changed(k.newest) {
			age = max(k.opts.Now().Sub(k.newest.Time), 0)
		}
		seconds := age.Seconds()
		s.AgeSeconds = &seconds
		if age > k.overdue() {
			warn(fmt.Sprintf("the newest backup is %s old", age.Round(time.Second)), "")
		}
	case k.listFailed == nil && !k.listed.IsZero() && !k.writing && time.Since(k.started) > time.Minute:
		warn("there is no backup of this cluster in the backup store yet", "")
	}
	if k.opts.ExtraWarnings != nil {
		for _, hint := range k.opts.ExtraWarnings() {
			warn(hint, "")
		}
	}
	return s
}
