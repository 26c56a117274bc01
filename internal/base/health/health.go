// Package health defines the problems that the status, the console, the probe and the metrics report.
//
// A package declares each kind of problem beside the check that finds it. It asks no other node, and knows no reader.
package health

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// Severity says how soon an operator must act.
type Severity string

const (
	// Info is an intended or temporary state. It raises no alert.
	Info Severity = "info"
	// Warning needs an operator during working hours.
	Warning Severity = "warning"
	// Critical needs an operator now: requests fail, or data is at risk.
	Critical Severity = "critical"
)

// Kind describes all problems with the same cause and the same fix.
type Kind struct {
	// Code is a stable name, such as "purge-overdue".
	Code     string
	Severity Severity
	// Summary has no names or addresses.
	Summary string
	// Runbook is a heading of the manual, such as "maintenance.md#workers".
	Runbook string
}

// Problem is one occurrence of a kind.
type Problem struct {
	Kind *Kind
	// Node is empty for a problem of the whole cluster.
	Node string
	// Message says what is wrong, and how to fix it.
	Message string
}

// Check finds problems. It reads only this node.
type Check func(context.Context) ([]Problem, error)

var kinds = map[string]*Kind{}

// Register adds a kind to those that Kinds returns. Call it only to initialize a package-level variable.
func Register(kind Kind) *Kind {
	if kinds[kind.Code] != nil {
		panic("health: two kinds have the code " + kind.Code)
	}
	kinds[kind.Code] = &kind
	return &kind
}

// Kinds returns all registered kinds, sorted by code.
func Kinds() []*Kind {
	var sorted []*Kind
	for _, code := range slices.Sorted(maps.Keys(kinds)) {
		sorted = append(sorted, kinds[code])
	}
	return sorted
}

// Problemf returns a problem of this kind with a formatted message.
func (k *Kind) Problemf(format string, args ...any) Problem {
	return Problem{Kind: k, Message: fmt.Sprintf(format, args...)}
}
