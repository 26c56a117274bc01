package budget_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/budget"
)

var ann, bob = budget.Owner{Principal: "ann"}, budget.Owner{Principal: "bob"}

func TestSharesOfAPool(t *testing.T) {
	t.Parallel()
	p := budget.NewPool(1536)
	fill := func(name string) (n int) {
		for p.Acquire(budget.Owner{Principal: name}, 1) {
			n++
		}
		return n
	}
	if got, want := []int{fill("ann"), fill("bob"), fill("cy"), fill("di")}, []int{1536, 256, 128, 64}; !slices.Equal(got, want) {
		t.Errorf("four busy owners got %v, want %v", got, want)
	}
	// Memory that the first owner releases goes to the owners that hold less.
	p.Release(ann, 400)
	if first, second := fill("ann"), fill("bob"); first != 0 || second != 104 {
		t.Errorf("after a release the first got %d more, the second %d", first, second)
	}
}

func TestAccounts(t *testing.T) {
	t.Parallel()
	m := budget.NewMemory(budget.Limits{Total: 96 << 20})
	large, small := m.Open(ann), m.Open(ann)
	if err := large.Check(64 << 20); err != nil {
		t.Error(err)
	}
	if err := large.Check(64<<20 + 1); !errors.Is(err, budget.ErrTooLarge) || !strings.Contains(err.Error(), "--memory-mb leaves 64 MB") {
		t.Errorf("beyond the limit: %v", err)
	}
	// A request of any size is admitted together with small requests, so that a stored table can always be loaded. A second oversized request is
	// refused.
	if err := errors.Join(small.Grow(1<<20), large.Grow(1<<30), m.Open(bob).Grow(1<<20)); err != nil {
		t.Fatal(err)
	}
	if err := m.Open(bob).Grow(1 << 30); !errors.Is(err, budget.ErrBusy) {
		t.Errorf("a second large request: %v", err)
	}
	large.Close()
	if err := errors.Join(large.Grow(1<<30), m.Open(bob).Grow(1<<30)); err != nil {
		t.Errorf("after the first has ended: %v", err)
	}
}

func TestResponsesCountSharedPiecesOnce(t *testing.T) {
	t.Parallel()
	m := budget.NewMemory(budget.Limits{Total: 4000})
	document, other := make([]byte, 2000), [][]byte{make([]byte, 2000)}
	var releases []func()
	for range 200 {
		release, err := m.HoldResponse(ann, [][]byte{document, nil, make([]byte, 1)}, false)
		if err != nil {
			t.Fatal(err)
		}
		releases = append(releases, release)
	}
	if _, err := m.HoldResponse(ann, other, false); !errors.Is(err, budget.ErrBusy) {
		t.Errorf("another document: %v", err)
	}
	forced, err := m.HoldResponse(ann, other, true)
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range append(releases, forced) {
		release()
	}
	if err := errors.Join(m.Open(ann).Grow(2000), m.Open(ann).Grow(1000)); err != nil {
		t.Errorf("after all answers: %v", err)
	}
}

func TestAStalledReaderInheritsTheChargeForAResponse(t *testing.T) {
	t.Parallel()
	m := budget.NewMemory(budget.Limits{Total: 9600})
	var stalled []func()
	for i := range 200 {
		commit, response := m.Open(ann), [][]byte{make([]byte, 100)}
		if err := commit.Grow(1000); err != nil {
			t.Fatalf("the writer is refused after %d answers: %v", i, err)
		}
		commit.Close()
		sent, err := m.HoldResponse(ann, response, true)
		if err != nil {
			t.Fatal(err)
		}
		if release, err := m.HoldResponse(bob, response, false); err == nil {
			stalled = append(stalled, release)
		}
		sent()
	}
	if len(stalled) != 72 {
		t.Errorf("the reader holds %d answers", len(stalled))
	}
	for _, release := range stalled {
		release()
	}
	if err := errors.Join(m.Open(bob).Grow(6000), m.Open(bob).Grow(1200)); err != nil {
		t.Errorf("after all answers: %v", err)
	}
}
