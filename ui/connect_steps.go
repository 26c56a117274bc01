package ui

import (
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/authz"
)

// connectStep is a numbered step of the Connect page. Its subject names the code of its last note.
type connectStep struct {
	title, subject string
	notes          []engines.Note
}

// label names the code of a note for screen readers.
func (s *connectStep) label(note int) string {
	if note == len(s.notes)-1 {
		return s.subject
	}
	return fmt.Sprintf("preparation %d of %s", note+1, s.subject)
}

// connectSteps returns the steps that an engine needs, in the order in which a user takes them. The first write uses the given namespace.
func connectSteps(e engines.Engine, target engines.Target, namespace string) ([]connectStep, error) {
	settings, err := e.Snippet(target)
	if err != nil {
		return nil, err
	}
	notes := map[engines.Step][]engines.Note{}
	for _, note := range settings.Notes {
		notes[note.Step] = append(notes[note.Step], note)
	}
	steps := []connectStep{
		{"Install", "the installation", notes[engines.StepInstall]},
		{"Set the key", "the key", notes[engines.StepKey]},
		{"Connect", "the settings", append(notes[engines.StepConnect], engines.Note{Text: "These settings are for " + e.Place + ":", Code: settings.Text})},
	}
	if code := e.FirstRead(); code != "" {
		const text = "List what your key may see. The page of each table has a query for its rows."
		steps = append(steps, connectStep{"Read", "the first read", []engines.Note{{Text: text, Code: code}}})
	}
	if code := e.FirstWrite(namespace); code != "" {
		text := fmt.Sprintf("Each run adds a row to the table %s.%s, and creates the table if it is missing. "+
			"If your key may not write to %[1]s, use another namespace, or ask an owner for the grant write.", namespace, engines.ExampleTable)
		steps = append(steps, connectStep{"Write", "the first write", []engines.Note{{Text: text, Code: code}}})
	}
	return slices.DeleteFunc(steps, func(s connectStep) bool { return len(s.notes) == 0 }), nil
}

// namespaceForFirstWrite returns "sandbox". If the user may not create that namespace, it prefers one in which the user may create tables.
func (r *request) namespaceForFirstWrite(warehouse place) string {
	const sandbox = "sandbox"
	if r.mayAt(authz.ActionCreateNamespace, warehouse) || r.mayAt(authz.ActionCreateTable, warehouse.child(sandbox)) {
		return sandbox
	}
	names, _ := r.children(warehouse, treeWidth)
	for _, name := range names {
		worksInAllEngines := plainName.MatchString(name) && name == strings.ToLower(name)
		if worksInAllEngines && r.mayAt(authz.ActionCreateTable, warehouse.child(name)) {
			return name
		}
	}
	return sandbox
}
