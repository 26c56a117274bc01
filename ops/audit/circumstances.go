package audit

import (
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"
)

// Circumstances are the inputs of a decision besides principal, action, resource and source address. With them the
// decision can be repeated.
type Circumstances struct {
	// Access is the requested access to files.
	Access string `json:"access"`
	// Authentication is the method by which the principal was authenticated.
	Authentication string `json:"authentication"`
	// Engine is the principal that asked for its user, and EngineOperation its word for the request. Both may be "".
	Engine          string `json:"engine,omitempty"`
	EngineOperation string `json:"engine_operation,omitempty"`
	// ReferencedBy are the views through which the caller claims to read.
	ReferencedBy []Resource `json:"referenced_by,omitempty"`
	// ViewedAs is the principal as whom the caller asked to view the response, or "".
	ViewedAs string `json:"viewed_as,omitempty"`
	// Time is the replicated time of the decision.
	Time time.Time `json:"time,omitzero"`
}

// Raw returns the circumstances as the context of a record.
func (c Circumstances) Raw() json.RawMessage {
	raw, err := json.Marshal(c)
	if err != nil { // a time beyond the year 9999
		return json.RawMessage(`{"omitted":true}`)
	}
	return raw
}

// Circumstances returns those of a decision. ok is false if the decision can't be repeated from the record because
// something was too long and was cut. Records of versions that did not keep circumstances have none, and ok is true.
func (r *Record) Circumstances() (c Circumstances, ok bool) {
	var context struct {
		Circumstances
		Omitted bool `json:"omitted"`
	}
	if len(r.Context) > 0 && json.Unmarshal(r.Context, &context) != nil || context.Omitted || !r.isComplete() {
		return c, false
	}
	for i := range context.ReferencedBy {
		if !context.ReferencedBy[i].isComplete() {
			return c, false
		}
	}
	return context.Circumstances, true
}

// isComplete reports whether the record still has all inputs of the decision uncut.
func (r *Record) isComplete() bool {
	if n := len(r.Groups); n > 0 && strings.HasPrefix(r.Groups[n-1], listCut) || isCut(r.Principal, r.PrincipalName, r.Tenant) || isCut(r.Groups...) {
		return false
	}
	return r.Resource == nil || r.Resource.isComplete()
}

func (r *Resource) isComplete() bool {
	if n := len(r.Namespace); n > 0 && strings.HasPrefix(r.Namespace[n-1], listCut) {
		return false
	}
	return !isCut(r.Warehouse, r.Name) && !isCut(r.Namespace...)
}

// isCut reports whether appendText may have cut one of the texts.
func isCut(texts ...string) bool {
	for _, text := range texts {
		if len(text) > maxText-utf8.UTFMax && strings.HasSuffix(text, textCut) {
			return true
		}
	}
	return false
}
