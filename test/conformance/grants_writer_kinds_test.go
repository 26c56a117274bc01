//go:build engines

package conformance_test

import (
	"net/http"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// labelSpread is the expected result if a writer moves a labelled table or view to another name.
type labelSpread int

const (
	labelStays labelSpread = iota
	labelFollows
	moveIsRefused
)

// labelKind is one way in which policies depend on the label mark=yes.
type labelKind struct {
	name, policies string
	spread         labelSpread
	// opens is true if the guest may load the objects that have the label. hides is true if the guest may load only those without it.
	opens, hides bool
}

const (
	guestReads = ` (principal in Floeberg::Group::"guests", action in [Floeberg::Action::"LoadTable", Floeberg::Action::"LoadView"], resource) `
	isMarked   = `resource.labels.contains("mark")`
	permitAll  = `permit` + guestReads + `;`
	permitMark = `permit` + guestReads + `when { ` + isMarked + ` };`
	// permitOther gives access by a label that no object has.
	permitOther = `permit` + guestReads + `when { resource.labels.containsAny(["other", "mark=no"]) };`
)

var labelKinds = []labelKind{
	{name: "opens", policies: permitMark, spread: labelStays, opens: true},
	{name: "opens by value", policies: `permit` + guestReads + `when { resource.labels.containsAny(["mark=yes"]) };`, spread: labelStays, opens: true},
	{name: "closes", spread: labelFollows, hides: true,
		policies: permitAll + permitOther + `forbid` + guestReads + `when { resource.labels.contains("mark=yes") };`},
	{name: "unused", policies: permitOther, spread: labelFollows},
	{name: "unless", policies: `permit` + guestReads + `unless { ` + isMarked + ` };`, spread: moveIsRefused, hides: true},
	{name: "negation", policies: `permit` + guestReads + `when { !` + isMarked + ` };`, spread: moveIsRefused, hides: true},
	{name: "isEmpty", policies: `permit` + guestReads + `when { resource.labels.isEmpty() };`, spread: moveIsRefused, hides: true},
	{name: "opens and closes", spread: moveIsRefused, opens: true,
		policies: permitMark + `forbid (principal in Floeberg::Group::"guests", action == Floeberg::Action::"CommitTable", resource) when { ` + isMarked + ` };`},
}

// moveMarked renames the marked object and renames it back, so that each round has a move with a known result.
func (w *writerRound) moveMarked() {
	other := w.top + ".b.w"
	moved := w.rename(w.marked, other)
	if moved == (w.kind.spread == moveIsRefused) {
		w.fatalf("the rename of the marked name was accepted: %t", moved)
	}
	if moved && !w.rename(other, w.marked) {
		w.fatalf("the rename back to the marked name was refused")
	}
}

// checkMark checks where the label mark=yes has spread, and that the guest loads only what the admin has shared.
func (w *writerRound) checkMark(name, uuid string) {
	var labels management.Labels
	w.ask(grantsAdmin, 0, true, "GET", w.pathOfLabels(name), nil, &labels)
	hasMark := labels.Labels["mark"] != ""
	isMarkedModel := name == w.marked || state.DbtModel(name) == w.marked
	mustFollow := w.kind.spread != labelStays && w.markedObjects[uuid]
	if !hasMark && (name == w.marked || mustFollow) {
		w.fatalf("%s has lost the label", name)
	}
	mayHaveMark := map[labelSpread]bool{labelStays: name == w.marked, labelFollows: true, moveIsRefused: isMarkedModel}
	if hasMark && !mayHaveMark[w.kind.spread] {
		w.fatalf("the label has spread to %s", name)
	}
	w.markedObjects[uuid] = hasMark
	isShared := isWithin(name, w.guestGrant)
	if hasMark {
		isShared = isShared || w.kind.opens
	} else {
		isShared = isShared || w.kind.hides
	}
	if !isShared && w.send(w.guest, client.Get(w.pathOfEntry(name))).Status == http.StatusOK {
		w.fatalf("the guest loads %s", name)
	}
}
