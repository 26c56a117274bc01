package main

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacer(t *testing.T) {
	const load, commit = "table-load, connections: 1", "append, connections: 1"
	// The second server skips an operation. Each step takes a second.
	servers := [][]string{{"setup", load, commit, "cleanup"}, {"setup", commit, "cleanup"}}
	for together, want := range map[bool]time.Duration{true: 4 * time.Second, false: 7 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			p, began := &pacer{together: together, running: len(servers)}, time.Now()
			commits := make([]time.Duration, len(servers))
			var group sync.WaitGroup
			for i, steps := range servers {
				group.Go(func() {
					defer p.leave()
					for _, step := range steps {
						p.wait(step)
						if step == commit {
							commits[i] = time.Since(began)
						}
						time.Sleep(time.Second)
					}
				})
			}
			group.Wait()
			if took, same := time.Since(began), slices.Min(commits) == slices.Max(commits); took != want || same != together {
				t.Errorf("together=%v: took %s, want %s; the commits began after %v", together, took, want, commits)
			}
		})
	}
}
