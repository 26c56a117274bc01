package tables

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// writePreview prints the changes that an undo will revert, the steps of the undo, and the consequences of these steps.
func writePreview(w io.Writer, p *management.UndoPreview) error {
	if len(p.Steps) == 0 {
		return nil
	}
	if err := writeChanges(w, p.Changes); err != nil {
		return err
	}
	if p.MoreChanges {
		fmt.Fprintln(w, "and later changes")
	}
	rowsBehind := p.RowsByName()
	rows := cli.RowsOf(p.Steps, func(s *management.UndoStep) []string {
		now, after := rowsBehind(s)
		return []string{s.Kind + " " + client.Name(s.Path()).String(), now, after, s.Text(client.Name(s.Today).String())}
	})
	if err := cli.WriteSection(w, []string{"OBJECT", "ROWS NOW", "ROWS AFTER", "UNDO"}, rows); err != nil {
		return err
	}
	fmt.Fprintln(w)
	writeUndoWarnings(w, p.Steps)
	return nil
}

// writeUndoWarnings prints each warning once, after the names of the objects that it concerns.
func writeUndoWarnings(w io.Writer, steps []management.UndoStep) {
	var texts []string
	objects := map[string][]string{}
	for _, s := range steps {
		if s.LeftOut() {
			continue
		}
		for _, text := range s.Warnings {
			if objects[text] = append(objects[text], client.Name(s.Path()).String()); len(objects[text]) == 1 {
				texts = append(texts, text)
			}
		}
	}
	for _, text := range texts {
		fmt.Fprintln(w, cli.Printable(strings.Join(slices.Compact(objects[text]), ", ")+": "+text+"."))
	}
	if texts != nil {
		fmt.Fprintln(w)
	}
}
