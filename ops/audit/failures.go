package audit

import (
	"net/netip"
	"sync"
	"time"
)

const (
	// failureWindow is the period over which authentication failures of the same kind are counted and combined.
	failureWindow = time.Minute
	// maxSingle is how many failures with the same address and reason get their own records within one window. maxSingles is the
	// same limit for all addresses together.
	maxSingle, maxSingles = 10, 600
	// maxSources limits the addresses whose failures are counted separately. Failures from further addresses are counted together.
	maxSources = 1024
)

// failures combines authentication failures when there are many. Unauthenticated clients can cause any number of failures, and
// their records must not displace other records.
type failures struct {
	mu      sync.Mutex
	until   time.Time
	singles int
	seen    map[failureKind]*repeated
}

// failureKind is the key by which failures are grouped. If the request used a known API key, keyID is set. A combined record names
// one API key, so it must not count attempts with other API keys.
type failureKind struct{ source, reason, keyID string }

// repeated counts failures of one kind. The failures that got no record of their own share one combined record, which is based on
// the last failure.
type repeated struct {
	singles int
	last    Record
}

func newFailures() *failures { return &failures{seen: make(map[failureKind]*repeated)} }

// isSeparate reports whether to write a failure as a record of its own.
func (f *failures) isSeparate(r Record, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.until.IsZero() {
		f.until = now.Add(failureWindow)
	}
	kind := failureKind{network(r.Source), r.Reason, r.KeyID}
	seen := f.seen[kind]
	if seen == nil && len(f.seen) >= maxSources {
		kind.source = "" // all others
		seen = f.seen[kind]
	}
	if seen == nil {
		seen = &repeated{}
		f.seen[kind] = seen
	}
	if seen.singles < maxSingle && f.singles < maxSingles {
		seen.singles++
		f.singles++
		return true
	}
	count := seen.last.Count + 1
	if seen.last = r; kind.source == "" {
		seen.last.Source = ""
	}
	seen.last.Count, seen.last.RequestID = count, ""
	return false
}

// takeExpired returns the combined failures of the last window if it has ended.
func (f *failures) takeExpired(now time.Time) []Record {
	f.mu.Lock()
	passed := !f.until.IsZero() && !now.Before(f.until)
	f.mu.Unlock()
	if !passed {
		return nil
	}
	return f.takeCombined()
}

// takeCombined returns the combined failures and starts a new window.
func (f *failures) takeCombined() []Record {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []Record
	for _, seen := range f.seen {
		if seen.last.Count > 0 {
			out = append(out, seen.last)
		}
	}
	clear(f.seen)
	f.until, f.singles = time.Time{}, 0
	return out
}

// network returns an IPv4 address unchanged, and the /64 prefix of an IPv6 address, because a single client may use all addresses of that prefix.
func network(source string) string {
	address, err := netip.ParseAddr(source)
	if err != nil {
		return source
	}
	address = address.Unmap().WithZone("")
	if address.Is4() {
		return address.String()
	}
	prefix, err := address.Prefix(64)
	if err != nil {
		return source
	}
	return prefix.String()
}
