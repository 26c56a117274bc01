package cluster_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func TestSetTimeEndsWhileTheDiskHangs(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var ahead atomic.Int64
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Adjust: func(_ int, o *cluster.Options) {
			o.Wall = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		}})
		ahead.Store(int64(2 * time.Hour))
		time.Sleep(3 * time.Second)
		c.HangDisk(0)
		heal := time.AfterFunc(time.Minute, func() { c.HealDisk(0) })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := c.Node(0).SetTime(ctx)
		if hung := heal.Stop(); !hung || !errors.Is(err, cluster.ErrUnknown) {
			t.Errorf("the request has ended before the disk worked again: %t, with %v", hung, err)
		}
		c.HealDisk(0)
	})
}
