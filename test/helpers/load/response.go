package load

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/history"
)

// response is a request with its response.
type response struct {
	op       history.Operation
	request  client.Request
	response *client.Response
	err      error
}

// reading is the classification of a response.
type reading struct {
	code string // the key in Report.Codes
	// If a healthy cluster may give this response, the field "good" is true. If no node may ever give this response, the field "wrong" says why.
	// All other responses are errors that are allowed during a fault.
	good  bool
	wrong string

	recorded bool
	outcome  history.Outcome
	current  int64
}

// read interprets a response. It is strict about the error codes that clients act on:
//   - 503 promises that the node did nothing, and must say when to retry. So does 429.
//   - 500 means that the outcome of a change is unknown.
//   - 409 and 404 depend on the catalog's state.
//
// Any other error code is a bug.
func (a response) read() reading {
	write := a.op.Writes()
	if a.err != nil {
		return reading{code: "no answer", recorded: write, outcome: history.Unknown}
	}
	status, kind := a.response.Status, a.response.Error().Type
	r := reading{code: strconv.Itoa(status)}
	if kind != "" {
		r.code += " " + kind
	}
	switch {
	case status == a.done():
		r.good, r.recorded, r.outcome = true, true, history.Done
		if a.op.Kind == history.Load {
			table, err := a.response.Table()
			if err != nil {
				return reading{code: r.code, wrong: err.Error()}
			}
			r.current = table.Metadata.Current()
		}
	case a.refused(status, kind):
		r.good, r.recorded, r.outcome = true, true, history.Refused
	case status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests:
		// This attempt had no effect, but an earlier one whose connection broke may have been applied.
		r.recorded, r.outcome = write && a.response.Unsure, history.Unknown
		if a.response.Header.Get("Retry-After") == "" {
			r.wrong = "no Retry-After"
		}
	case status == http.StatusInternalServerError && kind == "CommitStateUnknownException" && write:
		r.recorded, r.outcome = true, history.Unknown
	default:
		r.wrong = "nobody may say this"
	}
	return r
}

// done returns the HTTP status that means success for this kind of operation.
func (a response) done() int {
	switch a.op.Kind {
	case history.Drop, history.Look:
		return http.StatusNoContent
	default:
		return http.StatusOK
	}
}

func (a response) refused(status int, kind string) bool {
	switch a.op.Kind {
	case history.Append:
		return status == http.StatusConflict && kind == "CommitFailedException"
	case history.Create:
		return status == http.StatusConflict && kind == "AlreadyExistsException"
	case history.Drop, history.Look:
		return status == http.StatusNotFound
	default:
		return false
	}
}

func (a response) String() string {
	took := a.op.Returned.Sub(a.op.Called).Round(time.Millisecond)
	what := fmt.Sprintf("%s, after %s: %s %s", a.op.Called.Format("15:04:05.000"), took, a.request.Method, a.request.Path)
	if a.err != nil {
		return what + ": " + a.err.Error()
	}
	return fmt.Sprintf("%s, %d nodes asked: %s", what, a.response.Attempts, a.response)
}
