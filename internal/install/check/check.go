// Package check finds problems that would keep a valid configuration from working. It checks this machine and the configured object stores.
package check

import "slices"

// Finding is a problem with its fix.
type Finding struct {
	// Subject names the checked item, such as a location or an address.
	Subject string `json:"subject"`
	Problem string `json:"problem"`
	// Fix is empty if Problem includes it.
	Fix string `json:"fix,omitempty"`
	// Warning is true if a node can work in spite of the problem.
	Warning bool `json:"warning,omitempty"`
	// NoSTS is true if the store works, but refuses to issue credentials that are limited to a table.
	NoSTS bool `json:"-"`
	// InUse is true if another process listens on the address.
	InUse bool `json:"-"`
}

// String formats the finding as one line.
func (f Finding) String() string {
	if f.Fix == "" {
		return f.Subject + ": " + f.Problem
	}
	return f.Subject + ": " + f.Problem + "; " + f.Fix
}

// Failed reports whether any finding is an error rather than a warning.
func Failed(findings []Finding) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return !f.Warning })
}
