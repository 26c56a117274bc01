package middleware

import "time"

// Events are callbacks for metrics. Nil members are skipped. They are called
// concurrently and must not block.
type Events struct {
	// RequestDone is called once for each request after its response was written.
	RequestDone func(Done)
	// AuthFailed is called when authentication fails; reason is from a small fixed set.
	AuthFailed func(reason string)
	// Denied is called when the principal lacks the permission for an action.
	Denied func(action string)
	// Panicked is called for each recovered panic.
	Panicked func()
}

// Done describes a finished request. All its strings are from small fixed sets, so they
// can be metric labels.
type Done struct {
	Method string
	// Route is the route's template, or "none" if no route matched.
	Route  string
	Status int
	// ErrorType is the type in the error body, or "" if there was no error.
	ErrorType string
	Elapsed   time.Duration
}
