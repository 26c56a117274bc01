package transport

import "testing"

func TestAcks(t *testing.T) {
	t.Parallel()
	a := newAcks()
	early := a.mark()
	asked := a.mark()
	check := func(what string, want bool) {
		t.Helper()
		if got := a.since("b", 7, asked); got != want {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}
	check("no answer", false)
	a.accepted("b", 7, early)
	check("the answer to an earlier request", false)
	a.accepted("b", 6, a.mark())
	check("an answer in an older term", false)
	a.accepted("b", 7, a.mark())
	check("the answer to a later request", true)
	a.accepted("b", 7, early)
	check("an answer that came out of order", true)
}
