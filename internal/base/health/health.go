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
	// Summary is one sentence that begins with a capital letter. It has no names, addresses or final period.
	Summary string `json:"Summary"`
	// Runbook is a heading of the manual, such as "maintenance.md#workers".
	Runbook string `json:"Runbook"`
	// Alert names a dedicated Prometheus alert for the same cause, if there is one. While the dedicated alert is active, Prometheus
	// does not also raise the generic alert for this severity.
	Alert string `json:"Alert"`
	// RootCause is true if this kind causes problems of many other kinds. It is sorted before the others of its severity.
	RootCause bool `json:"RootCause,omitempty"`
}

// Problem is one occurrence of a kind.
type Problem struct {
	Kind *Kind `json:"Kind"`
	// Node is empty for a problem of the whole cluster.
	Node string `json:"Node"`
	// Warehouse names the warehouse whose store the node can't use. It is empty for other problems.
	Warehouse string `json:"Warehouse,omitempty"`
	// Message has the cause and the fix.
	Message string `json:"Message"`
	// Public is the message for unauthenticated callers. It contains no names or addresses. If it is empty, the problem
	// is hidden from those callers.
	Public string `json:"-"`
}

// Check finds problems. It calls no other node.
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

// manualURL is the base of the links to runbooks. By default it is the directory in which the installation packages put the manual. If the
// make variable SOURCE_URL is set, the build replaces manualURL with that value.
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

// WithPublic returns the problem with a message for unauthenticated callers.
func (p Problem) WithPublic(message string) Problem {
	p.Public = message
	return p
}

// String returns the code and the message.
func (p Problem) String() string { return p.Kind.Code + ": " + p.Message }

// UnmarshalJSON decodes a problem from another node. It uses the locally registered Kind for the code, or the sender's
// Kind if the code is unknown here.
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

// Sort moves the worst problems to the front, and within a severity the root causes. Other problems keep their order.
func Sort(problems []Problem) {
	slices.SortStableFunc(problems, func(a, b Problem) int { return a.Kind.rank() - b.Kind.rank() })
}

// rank is lower for a kind that is sorted earlier.
func (k *Kind) rank() int {
	rank := 2 * slices.Index([]Severity{Critical, Warning, Info}, k.Severity)
	if k.RootCause {
		return rank - 1
	}
	return rank
}

// Messages returns the message of each problem.
func Messages(problems []Problem) []string {
	messages := make([]string, 0, len(problems))
	for _, p := range problems {
		messages = append(messages, p.Message)
	}
	return messages
}

// Infallible converts a function that returns no error to a Check. It suits checks that read only memory.
func Infallible(find func() []Problem) Check {
	return func(context.Context) ([]Problem, error) { return find(), nil }
}
