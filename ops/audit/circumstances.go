package audit

import (
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"
)

// Circumstances are the inputs of an authorization decision besides principal, action, resource and source address.
// They are recorded so that the decision can be evaluated again.
type Circumstances struct {
	// Access is the requested access to files.
	Access string `json:"access"`
	// Authentication is the method by which the principal was authenticated.
	Authentication string `json:"authentication"`
	// Engine is the principal of a query engine that sent the request on behalf of its user. EngineOperation is the engine's name
	// for the operation. Both may be "".
	Engine          string `json:"engine,omitempty"`
	EngineOperation string `json:"engine_operation,omitempty"`
	// ReferencedBy are the views through which the caller claims to read.
	ReferencedBy []Resource `json:"referenced_by,omitempty"`
	// ViewedAs is set if the caller asked to see the response as another principal would see it. It names that principal.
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

// Circumstances decodes the circumstances of a decision record. ok is false if an input was truncated. The decision can't be
// evaluated again in that case. For records of older versions, which stored no circumstances, c is empty and ok is true.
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

// isComplete reports whether none of the decision's inputs in the record was truncated.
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

// isCut reports whether appendText may have truncated one of the texts.
func isCut(texts ...string) bool {
	for _, text := range texts {
		if len(text) > maxText-utf8.UTFMax && strings.HasSuffix(text, textCut) {
			return true
		}
	}
	return false
}
