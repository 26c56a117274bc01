package storage_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
)

const (
	// crowdCalls is how many calls a test starts at once, and crowdSlots how many of them may run.
	crowdCalls, crowdSlots = 40, 32
	// A transfer has crowdSteps steps of stepBytes. One step takes stepTime, which is twice as fast as crowdThroughput.
	crowdSteps, stepBytes, stepTime, crowdThroughput = 4, 256, time.Second / 8, 1 << 10
)

// narrowStore is an S3 transport whose transfers take turns on one link.
type narrowStore struct {
	link chan struct{}
	// throttleAbove is the number of requests at once above which the store responds with 503.
	throttleAbove int64
	// From request number hangFrom on, hangFor requests get no response.
	hangFrom, hangFor int64

	requests, running atomic.Int64
}

// RoundTrip implements http.RoundTripper.
func (s *narrowStore) RoundTrip(r *http.Request) (*http.Response, error) {
	if n := s.requests.Add(1); n >= s.hangFrom && n < s.hangFrom+s.hangFor {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	if s.running.Add(1) > s.throttleAbove {
		s.running.Add(-1)
		return respond(r, http.StatusServiceUnavailable, "<Error><Code>SlowDown</Code></Error>")
	}
	body := &narrowBody{ctx: r.Context(), store: s, left: crowdSteps * stepBytes}
	if r.Method == http.MethodGet {
		header := http.Header{"Last-Modified": {time.Now().UTC().Format(http.TimeFormat)}, "Content-Length": {fmt.Sprint(body.left)}}
		return &http.Response{StatusCode: http.StatusOK, Header: header, ContentLength: int64(body.left), Body: body, Request: r}, nil
	}
	defer body.Close()
	if _, err := io.ReadAll(body); err != nil {
		return nil, err
	}
	return respond(r, http.StatusOK, "")
}

// narrowBody is a transfer on the link of a narrowStore.
type narrowBody struct {
	ctx   context.Context
	store *narrowStore
	left  int
}

// Read implements io.Reader.
func (b *narrowBody) Read(p []byte) (int, error) {
	if b.left == 0 {
		return 0, io.EOF
	}
	n := min(len(p), stepBytes, b.left)
	select {
	case b.store.link <- struct{}{}:
	case <-b.ctx.Done():
		return 0, b.ctx.Err()
	}
	<-time.After(stepTime * time.Duration(n) / stepBytes)
	<-b.store.link
	b.left -= n
	return n, nil
}

// Close implements io.Closer.
func (b *narrowBody) Close() error {
	b.store.running.Add(-1)
	return nil
}

func patientConfig(transport http.RoundTripper) storage.Config {
	return storage.Config{
		S3:      storage.S3Config{Endpoint: "http://store.invalid", AccessKeyID: "a", SecretAccessKey: "b", Transport: transport},
		Patient: true, MaxConcurrent: crowdSlots, Timeouts: storage.Timeouts{Throughput: crowdThroughput, Total: 10 * time.Second},
	}
}

// callInCrowd reads and writes at once, and returns the errors.
func callInCrowd(ctx context.Context, store storage.Store) error {
	var group sync.WaitGroup
	errs := make([]error, crowdCalls)
	for i := range errs {
		group.Go(func() {
			if i%2 == 0 {
				_, errs[i] = store.Get(ctx, place, 1<<20)
			} else {
				errs[i] = store.Put(ctx, place, bytes.Repeat([]byte{1}, crowdSteps*stepBytes))
			}
		})
	}
	group.Wait()
	return errors.Join(errs...)
}

// The calls together take longer than each of their timeouts.
func TestPatientCallsDontFailEachOther(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ throttleAbove, hangFor int64 }{
		"narrow link":        {throttleAbove: crowdCalls},
		"throttled":          {throttleAbove: 4},
		"some requests hang": {throttleAbove: crowdCalls, hangFor: 4},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := &narrowStore{link: make(chan struct{}, 1), throttleAbove: tc.throttleAbove, hangFrom: 10, hangFor: tc.hangFor}
				if err := callInCrowd(t.Context(), open(t, bucketRoot, patientConfig(s))); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestPatientCallsFailIfTheStoreServesNone(t *testing.T) {
	t.Parallel()
	for want, s := range map[string]*narrowStore{"SlowDown": {}, "no response in time": {hangFor: 1 << 30}} {
		synctest.Test(t, func(t *testing.T) {
			err := callInCrowd(t.Context(), open(t, bucketRoot, patientConfig(s)))
			if !errors.Is(err, storage.ErrUnavailable) || strings.Count(err.Error(), want) != crowdCalls {
				t.Errorf("got %v, want %q for each call", err, want)
			}
		})
	}
}

func TestPatientCallsDontWaitForAbandonedAttempts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &stuck{release: make(chan struct{})}
		defer close(s.release)
		err := callInCrowd(t.Context(), open(t, bucketRoot, patientConfig(s)))
		if !errors.Is(err, storage.ErrUnavailable) || s.entered.Load() != crowdSlots {
			t.Errorf("got %v after %d requests, want ErrUnavailable after %d", err, s.entered.Load(), crowdSlots)
		}
	})
}
