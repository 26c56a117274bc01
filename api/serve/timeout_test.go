package serve

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestLazyTimeout(t *testing.T) {
	t.Parallel()
	type key struct{}
	synctest.Test(t, func(t *testing.T) {
		parent, cancelParent := context.WithCancel(context.WithValue(t.Context(), key{}, "value"))
		limit := func() *lazyTimeout { return &lazyTimeout{Context: parent, end: time.Now().Add(time.Second)} }
		expires, ended := limit(), limit()
		defer expires.cancel()
		if at, ok := expires.Deadline(); !ok || !at.Equal(time.Now().Add(time.Second)) {
			t.Errorf("the deadline is %s, %t", at, ok)
		}
		for _, l := range []*lazyTimeout{expires, ended} {
			if err := l.Err(); err != nil || l.Value(key{}) != "value" {
				t.Errorf("a new one has the error %v and the value %v", err, l.Value(key{}))
			}
		}
		ended.cancel()
		if err := ended.Err(); !errors.Is(err, context.Canceled) {
			t.Errorf("after cancel: %v", err)
		}
		child, cancel := context.WithCancel(expires)
		defer cancel()
		<-child.Done()
		if err := child.Err(); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("after a second: %v", err)
		}
		cancelParent()
		late := limit()
		defer late.cancel()
		if err := late.Err(); !errors.Is(err, context.Canceled) {
			t.Errorf("after its parent ended: %v", err)
		}
	})
}
