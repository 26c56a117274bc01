package tasks_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

func (n *node) list() []tasks.Info {
	n.t.Helper()
	list, err := n.queue.List(n.t.Context(), ledger.Read{}, "", ledger.Page{})
	if err != nil {
		n.t.Fatal(err)
	}
	return list.Tasks
}

func TestTasksSortByAge(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		n := s.node("", quick)
		var names []string
		for i := range 8 {
			name := fmt.Sprint("t", i)
			names = append(names, name)
			n.add(&state.Task{Kind: quick.Name, Name: name})
			time.Sleep(time.Millisecond)
		}
		var got []string
		for _, i := range n.list() {
			got = append(got, i.Name)
		}
		if diff := cmp.Diff(names, got); diff != "" {
			t.Errorf("(-made +listed)\n%s", diff)
		}
	})
}

// Paging returns each task once, with or without a status filter, even if the filter skips tasks between the matches.
func TestTaskPages(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		n := s.node("", quick)
		for i := range 11 {
			name := fmt.Sprint("t", i)
			n.add(&state.Task{Kind: quick.Name, Name: name})
		}
		all := n.list()
		want := map[tasks.Status][]string{tasks.Running: nil, tasks.Done: nil}
		for i, task := range all {
			status := tasks.Waiting
			if i%4 != 0 {
				status = tasks.Cancelled
				if _, err := n.queue.Cancel(t.Context(), ledger.Change{}, task.ID); err != nil {
					t.Fatal(err)
				}
			}
			want[status] = append(want[status], task.ID)
			want[""] = append(want[""], task.ID)
		}
		for status, ids := range want {
			for i := range 24 {
				size, reversed := 1+i/2, i%2 == 1
				var got []string
				pages := 0
				for page := (ledger.Page{Paged: true, Size: size, Reversed: reversed}); ; pages++ {
					list, err := n.queue.List(t.Context(), ledger.Read{}, status, page)
					if err != nil {
						t.Fatal(err)
					}
					if len(list.Tasks) > size {
						t.Fatalf("a page of %d has %d tasks", size, len(list.Tasks))
					}
					for _, i := range list.Tasks {
						got = append(got, i.ID)
					}
					if page.Token = list.Next; page.Token == "" {
						break
					}
				}
				if reversed {
					slices.Reverse(got)
				}
				if !slices.Equal(got, ids) || pages > len(ids)/size {
					t.Errorf("status %q, pages of %d: %v in %d further pages, want %v", status, size, got, pages, ids)
				}
			}
		}
		if _, err := n.queue.List(t.Context(), ledger.Read{}, "", ledger.Page{Paged: true, Token: "nonsense"}); ledger.KindOf(err) != ledger.KindInvalid {
			t.Errorf("a token that is none: %v", err)
		}
		if !slices.Equal(tasks.Statuses(), []tasks.Status{tasks.Waiting, tasks.Running, tasks.Done, tasks.Cancelled}) {
			t.Error("a status is missing")
		}
	})
}
