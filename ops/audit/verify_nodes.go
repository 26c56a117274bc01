package audit

import (
	"context"
	"errors"
	"time"
)

// NodeVerification is the result of a node that checked its own files.
type NodeVerification struct {
	Node         string        `json:"node"`
	Verification *Verification `json:"verification" doc:"The result. Null if the node could not verify its log."`
	Reason       string        `json:"reason,omitempty" doc:"Why the node could not verify its log."`
}

var (
	errNoFile    = errors.New("this node has no audit log file: verify the files of its collector")
	errVerifying = errors.New("this node is already verifying its audit log")
)

// verify checks this node's audit files against heads, the hash chain positions stored in the replicated state.
func (l *Log) verify(ctx context.Context, heads []Head) (*Verification, error) {
	if !l.verifying.TryLock() {
		return nil, errVerifying
	}
	defer l.verifying.Unlock()
	for _, w := range l.writers {
		file, ok := w.sink.(*File)
		if !ok {
			continue
		}
		files, err := Files(file.Path())
		if err != nil {
			return nil, err
		}
		own := []Head{}
		for _, h := range heads {
			if h.Node == l.opts.Node && h.Sink == file.Name() {
				own = append(own, h)
			}
		}
		return Verify(ctx, files, own)
	}
	return nil, errNoFile
}

// verifyTimeout is long enough for a node to verify gigabytes of records.
const verifyTimeout = 10 * time.Minute

// VerifyAll makes every node check its audit files against heads, the hash chain positions stored in the replicated
// state.
func (t *Trail) VerifyAll(ctx context.Context, heads []Head) ([]NodeVerification, error) {
	if heads == nil {
		heads = []Head{}
	}
	out := []NodeVerification{}
	for _, a := range t.ask(ctx, verifyTimeout, "", request{Verify: &heads}) {
		n := NodeVerification{Node: a.Node, Verification: a.Response.Verification}
		if a.Err != nil {
			n.Reason = a.Err.Error()
		}
		out = append(out, n)
	}
	return out, nil
}
