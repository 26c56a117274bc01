// Package health defines the problems that the status, the console, the probe and the metrics report.
//
// A package declares each kind of problem beside the check that finds it. A check calls no other node, and does not
// know how its problems are displayed.
package health

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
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
	Code     string   `json:"Code"`
	Severity Severity `json:"Severity"`
	// Summary is one sentence with a capital letter, and without names, addresses or a full stop.
	Summary string `json:"Summary"`
	// Runbook is a heading of the manual, such as "maintenance.md#workers".
	Runbook string `json:"Runbook"`
	// Alert names a Prometheus rule for the same cause, if there is one. The rule for the severity is silent while that one is active.
	Alert string `json:"Alert"`
}

// Problem is one occurrence of a kind.
type Problem struct {
	Kind *Kind `json:"Kind"`
	// Node is empty for a problem of the whole cluster.
	Node string `json:"Node"`
	// Message has the cause and the fix.
	Message string `json:"Message"`
	// Public is the message for callers without a key, without names or addresses. If it is empty, they don't see the problem.
	Public string `json:"-"`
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

// Problems returns a problem of this kind for each message.
func (k *Kind) Problems(messages ...string) []Problem {
	var problems []Problem
	for _, message := range messages {
		problems = append(problems, Problem{Kind: k, Message: message})
	}
	return problems
}

// manualURL is the directory in which the packages install the manual. The Makefile replaces it with SOURCE_URL if that
// variable is set.
var manualURL = "file:///usr/share/doc/floeberg"

// RunbookURL returns the address of the runbook in the manual.
func (k *Kind) RunbookURL() string {
	return manualURL + "/docs/" + k.Runbook
}

// On returns the problem with its Node set.
func (p Problem) On(node string) Problem {
	p.Node = node
	return p
}

// WithPublic returns the problem with a message for callers without a key.
func (p Problem) WithPublic(message string) Problem {
	p.Public = message
	return p
}

// String returns the code and the message.
func (p Problem) String() string { return p.Kind.Code + ": " + p.Message }

// UnmarshalJSON decodes a problem from another node. It keeps the sender's kind only if this version doesn't know the code.
func (p *Problem) UnmarshalJSON(data []byte) error {
	type plain Problem
	var decoded plain
	if err := json.Unmarshal(data, &decoded); err != nil {
		return err
	}
	if decoded.Kind == nil {
		return errors.New("a health problem has no kind")
	}
	decoded.Kind = cmp.Or(kinds[decoded.Kind.Code], decoded.Kind)
	*p = Problem(decoded)
	return nil
}

// Sort moves the worst problems to the front. Problems of one severity keep their order.
func Sort(problems []Problem) {
	order := []Severity{Critical, Warning, Info}
	slices.SortStableFunc(problems, func(a, b Problem) int {
		return slices.Index(order, a.Kind.Severity) - slices.Index(order, b.Kind.Severity)
	})
}

// Messages returns the message of each problem.
func Messages(problems []Problem) []string {
	messages := make([]string, 0, len(problems))
	for _, p := range problems {
		messages = append(messages, p.Message)
	}
	return messages
}

// Infallible returns a check that can't fail, because it reads only memory.
func Infallible(find func() []Problem) Check {
	return func(context.Context) ([]Problem, error) { return find(), nil }
}
