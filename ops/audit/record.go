package audit

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Event is the type of a record.
type Event string

// The events.
const (
	// Authentication is a failed authentication.
	Authentication Event = "authentication"
	// Decision is an authorization: each denial, and each allowed change before it is made.
	Decision Event = "decision"
	// Outcome is the result of an allowed change.
	Outcome Event = "outcome"
	// Credentials records that credentials were issued to a client.
	Credentials Event = "credentials"
	// Begin is the start of a process.
	Begin Event = "begin"
	// End is the orderly end of a process.
	End Event = "end"
	// Lost marks a place in the chain at which records are missing, because the sink did not write them.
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

// The possible results of a decision.
const (
	Allow Verdict = "allow"
	Deny  Verdict = "deny"
)

// Record describes one event. It contains no secrets: no keys, tokens, headers or properties. From a request's body it
// includes only the names of objects.
type Record struct {
	// Time is set by the log. It increases with each record of a node, even if the clock goes back.
	Time time.Time `json:"time" doc:"Unique among the records of a node."`
	// Node is set by the log.
	Node  string `json:"node"`
	Event Event  `json:"event" schema:"enum: [authentication, decision, outcome, credentials, begin, end, lost]"`
	// RequestID is the same in all records and log lines of a request.
	RequestID string `json:"request_id,omitempty" doc:"The id of the request."`

	// Principal is the caller's id. The following fields describe the caller at the time of the request.
	Principal     string   `json:"principal,omitempty" doc:"The id."`
	PrincipalName string   `json:"principal_name,omitempty"`
	VerifiedName  string   `json:"verified_name,omitempty" doc:"The name by which grants know a user of an identity provider."`
	PrincipalType string   `json:"principal_type,omitempty" schema:"enum: [user, service]"`
	Tenant        string   `json:"tenant,omitempty"`
	Groups        []string `json:"groups,omitempty"`
	KeyID         string   `json:"key_id,omitempty" doc:"The API key that was used, itself or through a token. Old records may lack it."`
	Source        string   `json:"source,omitempty" doc:"The client's address."`

	// Operation is one of Operations. Records of older binaries have no Operation, Object or To.
	Operation string    `json:"operation,omitempty" doc:"The verb of a change, such as CreateKey. Old records may lack it."`
	Mode      Mode      `json:"mode,omitempty" schema:"enum: [purge, overwrite, staged, read, write, own, logins, mask, filter]" doc:"The form of a DropTable, RegisterTable or CreateTable, unless it is the plain one. The level of a Grant or RevokeGrant, or logins if it ended all logins of a user. The type of a restriction."`
	Object    *Resource `json:"object,omitempty" doc:"The object of a change. A transaction has an outcome for each table."`
	To        *Resource `json:"to,omitempty" doc:"The object after a rename, the key that replaces a rotated one, the holder of a grant, or the column and holders of a restriction."`

	Action   string    `json:"action,omitempty" doc:"The action that the policies decide."`
	Resource *Resource `json:"resource,omitempty" doc:"The resource of the action."`
	Decision Verdict   `json:"decision,omitempty" schema:"enum: [allow, deny]"`
	// Reason is one of a few fixed words.
	Reason        string   `json:"reason,omitempty" doc:"The cause of a failure, or the kind of credentials."`
	Policies      []string `json:"policies,omitempty" doc:"The policies that determined the decision."`
	PolicyVersion string   `json:"policy_version,omitempty" doc:"The versions of the policy sets."`
	Restrictions  []string `json:"restrictions,omitempty" doc:"The policies that restrict which rows and columns are read."`
	// Context is a JSON object. In a decision record, it holds the encoded Circumstances.
	Context json.RawMessage `json:"context,omitempty" doc:"Other circumstances that policies can depend on."`

	Status int    `json:"status,omitempty" doc:"The HTTP status of the response."`
	Error  string `json:"error,omitempty" doc:"The type of the error."`
	Index  uint64 `json:"index,omitempty" doc:"The log index of a change."`
	Count  uint64 `json:"count,omitempty" doc:"Number of events that the record stands for, if more than one."`
}

// Verb returns a display text: the operation with its mode, or the action if the record has no operation.
func (r *Record) Verb() string {
	if r.Mode != "" {
		return r.Operation + " (" + string(r.Mode) + ")"
	}
	return cmp.Or(r.Operation, r.Action)
}

// Subject returns r.Object, or r.Resource if there is no object. The result may be nil.
func (r *Record) Subject() *Resource { return cmp.Or(r.Object, r.Resource) }

// OtherWarehouse returns the warehouse that contains the record's Subject. It returns "" for the default warehouse, and
// if the subject is itself a warehouse.
func (r *Record) OtherWarehouse(defaultWarehouse string) string {
	of := r.Subject()
	if of == nil || len(of.Path()) == 0 || of.Warehouse == defaultWarehouse {
		return ""
	}
	return of.Warehouse
}

// ToWarehouse returns the warehouse of the new table of a CloneTable, and "" for other records.
func (r *Record) ToWarehouse() string {
	if r.Object == nil || r.To == nil || r.Operation != "CloneTable" {
		return ""
	}
	return r.To.Warehouse
}

// HasOtherRight reports whether the record is a decision about a change, and the permission that was checked differs from that
// change. It compares Action with Operation, and Resource with Object.
func (r *Record) HasOtherRight() bool {
	if r.Event != Decision || r.Object == nil || r.Resource == nil {
		return false
	}
	return r.Action != r.Operation || !slices.Equal(r.Resource.Path(), r.Object.Path())
}

// Result returns a display text with the record's decision, status and reasons.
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
