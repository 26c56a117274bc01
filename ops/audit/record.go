package audit

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Event is the subject of a record.
type Event string

// The events.
const (
	// Authentication is a failed authentication.
	Authentication Event = "authentication"
	// Decision is an authorization: each denial, and each allowed change before it is made.
	Decision Event = "decision"
	// Outcome is the result of an allowed change.
	Outcome Event = "outcome"
	// Credentials are issued to a client.
	Credentials Event = "credentials"
	// Begin is the start of a process.
	Begin Event = "begin"
	// End is the orderly end of a process.
	End Event = "end"
	// Lost stands for records that are missing in the chain because the sink did not write them.
	Lost Event = "lost"
)

// Events returns all events.
func Events() []Event {
	return []Event{Authentication, Decision, Outcome, Credentials, Begin, End, Lost}
}

// EventNames returns the names of all Events.
func EventNames() (names []string) {
	for _, e := range Events() {
		names = append(names, string(e))
	}
	return names
}

// Verdict is the result of a decision.
type Verdict string

// The verdicts.
const (
	Allow Verdict = "allow"
	Deny  Verdict = "deny"
)

// Record describes one event. It contains no secrets: no keys, tokens, headers or properties, and of a request's body
// only the names of objects.
type Record struct {
	// Time is set by the log. It increases with each record of a node, even if the clock goes back.
	Time time.Time `json:"time"`
	// Node is set by the log.
	Node  string `json:"node"`
	Event Event  `json:"event"`
	// RequestID is the same in all records and log lines of a request.
	RequestID string `json:"request_id,omitempty"`

	// Principal is the caller's id. The other fields are its properties at that time.
	Principal     string   `json:"principal,omitempty"`
	PrincipalName string   `json:"principal_name,omitempty"`
	PrincipalType string   `json:"principal_type,omitempty"`
	Tenant        string   `json:"tenant,omitempty"`
	Groups        []string `json:"groups,omitempty"`
	// KeyID is the API key that the caller used, itself or through a token. Older programs did not write it.
	KeyID string `json:"key_id,omitempty"`
	// Source is the address that the request came from.
	Source string `json:"source,omitempty"`

	// Operation is the verb of a change, one of Operations, and Object is its object. To is the object after a rename,
	// or the key that replaces a rotated one. Older programs wrote none of them.
	Operation string    `json:"operation,omitempty"`
	Mode      Mode      `json:"mode,omitempty"`
	Object    *Resource `json:"object,omitempty"`
	To        *Resource `json:"to,omitempty"`

	// Action and Resource are the right that the request needs.
	Action   string    `json:"action,omitempty"`
	Resource *Resource `json:"resource,omitempty"`
	Decision Verdict   `json:"decision,omitempty"`
	// Reason is the cause of a failure, one of a few fixed words.
	Reason string `json:"reason,omitempty"`
	// Policies are the ids of the policies that determined the decision. PolicyVersion is the version of their set.
	Policies      []string `json:"policies,omitempty"`
	PolicyVersion string   `json:"policy_version,omitempty"`
	// Restrictions are the ids of the policies that hide rows or columns of the table.
	Restrictions []string `json:"restrictions,omitempty"`
	// Context is a JSON object with further inputs; for a decision, its Circumstances.
	Context json.RawMessage `json:"context,omitempty"`

	// Status is the HTTP status of the answer, Error the type of the error.
	Status int    `json:"status,omitempty"`
	Error  string `json:"error,omitempty"`
	// Index is the log index of a change.
	Index uint64 `json:"index,omitempty"`
	// Count is the number of events that the record stands for, if there are several.
	Count uint64 `json:"count,omitempty"`
}

// Verb returns the operation with its mode for people, or the action if the record has no operation.
func (r *Record) Verb() string {
	if r.Mode != "" {
		return r.Operation + " (" + string(r.Mode) + ")"
	}
	return cmp.Or(r.Operation, r.Action)
}

// Subject returns the object, or the resource if the record has none. It may be nil.
func (r *Record) Subject() *Resource { return cmp.Or(r.Object, r.Resource) }

// OtherWarehouse returns the warehouse of the subject, or "" if it is the default one or is itself the subject.
func (r *Record) OtherWarehouse(defaultWarehouse string) string {
	of := r.Subject()
	if of == nil || len(of.Path()) == 0 || of.Warehouse == defaultWarehouse {
		return ""
	}
	return of.Warehouse
}

// HasOtherRight reports whether the record is a decision about a change, and the right that it decides is not the
// same as the change's verb and object.
func (r *Record) HasOtherRight() bool {
	if r.Event != Decision || r.Object == nil || r.Resource == nil {
		return false
	}
	return r.Action != r.Operation || !slices.Equal(r.Resource.Path(), r.Object.Path())
}

// Result describes the decision, the status and the reasons of a record to people.
func (r *Record) Result() string {
	var parts []string
	if r.Decision != "" {
		parts = append(parts, string(r.Decision))
	}
	if r.Status > 0 && r.Event != Authentication {
		parts = append(parts, strconv.Itoa(r.Status))
	}
	for _, text := range []string{r.Error, r.Reason} {
		if text != "" {
			parts = append(parts, text)
		}
	}
	if r.Count > 0 {
		parts = append(parts, "× "+strconv.FormatUint(r.Count, 10))
	}
	return strings.Join(parts, " ")
}
