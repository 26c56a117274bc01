package history

import "time"

// Kind is the kind of an operation.
type Kind string

// Appends and loads apply to tables. The other kinds apply to names.
const (
	Load   Kind = "load"
	Append Kind = "append"

	Create Kind = "create"
	Drop   Kind = "drop"
	Look   Kind = "look"
)

// Operation is one request and its response.
type Operation struct {
	// Client identifies the client that sent the request. A client sends one request at a time.
	Client int
	// Entity is the table or name.
	Entity string
	Kind   Kind
	// Parent and ID belong to an append, which moves the table from snapshot Parent to snapshot
	// ID.
	Parent, ID int64

	Outcome Outcome
	// Current is the snapshot that a load returned, or 0 if there is none.
	Current int64

	Called, Returned time.Time
}

// Outcome is the outcome of an operation.
type Outcome int

const (
	// Done means that the operation was done, or that a looked-up name exists.
	Done Outcome = iota
	// Refused means that the catalog's state did not allow the operation. An append had a conflict, a create found that the name already exists,
	// or a drop or lookup found that the name is missing.
	Refused
	// Unknown means that the operation may have been done, or may still be done.
	Unknown
)
