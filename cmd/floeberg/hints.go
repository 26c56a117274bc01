package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// hintTimeout bounds the requests that only improve an error.
const hintTimeout = 3 * time.Second

// commandOn returns a command for a name that can be pasted, in the warehouse of the running command.
func commandOn(cmd *cobra.Command, words string, name client.Name) string {
	line := "floeberg " + words + " " + shellWord(name.String())
	if warehouse := cmd.Flag("warehouse"); warehouse != nil && warehouse.Changed {
		line += " --warehouse " + shellWord(warehouse.Value.String())
	}
	return line
}

// withWayBack adds the object's rename or drop to an error about a missing name, if the caller may see the object.
func (r *remote) withWayBack(cmd *cobra.Command, args []string, err error) error {
	kind := client.MissingKind(err)
	if kind == "" || len(args) == 0 {
		return err
	}
	name, unparsed := client.ParseName(args[0])
	if unparsed != nil || cmd.Name() == "undrop" {
		return err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), hintTimeout)
	defer cancel()
	if hint := r.wayBack(ctx, cmd, kind, name); hint != "" {
		return fmt.Errorf("%w; %s", err, printable(hint))
	}
	return err
}

// wayBack describes the rename or drop of a missing object, with the command that brings it back. It returns "" if there was none.
func (r *remote) wayBack(ctx context.Context, cmd *cobra.Command, kind client.Kind, name client.Name) string {
	var last management.ChangeList
	if path, err := r.ownWarehousePath(ctx, "/changes"); err == nil && kind != client.KindNamespace {
		_ = r.Get(ctx, path, url.Values{"path": {pathParam(name)}, "page_size": {"1"}}, &last) // the error stays as it is
	}
	for _, c := range last.Changes {
		if c.Kind == string(kind) && slices.Equal(c.From, name) {
			return fmt.Sprintf("%s renamed it to %s at %s; see: %s", c.By, client.Name(c.Path), timeText(c.Time), commandOn(cmd, "undo", name))
		}
	}
	dropped, _ := r.dropped(ctx, kind, name)
	d := management.NewestDropped(dropped, name)
	if d == nil {
		return ""
	}
	return fmt.Sprintf("%s dropped it at %s, and until %s it comes back with: %s", d.By, timeText(d.DroppedAt), timeText(d.Until), commandOn(cmd, string(kind)+" undrop", name))
}

// rightCommands has the commands for the words that people try, with NAME for their argument.
var rightCommands = map[string]string{
	"undrop": "floeberg table undrop NAME; views and namespaces have the same command", "table undo": "floeberg undo NAME",
	"view undo": "floeberg undo NAME", "namespace undo": "floeberg undo NAME", "history undo": "floeberg undo NAME",
	"view history": "floeberg events NAME, or floeberg undo NAME", "namespace history": "floeberg events NAME, or floeberg undo NAME",
}

// withRightCommand replaces the usage error of a misplaced command by one that names the right command.
func withRightCommand(cmd *cobra.Command, err error) error {
	var usage *usageError
	words := append(strings.Fields(cmd.CommandPath())[1:], cmd.Flags().Args()...)
	if !errors.As(err, &usage) || !cmd.HasSubCommands() || cmd.Flags().NArg() == 0 {
		return err
	}
	tried := len(words) - cmd.Flags().NArg() + 1
	right, known := rightCommands[strings.Join(words[:tried], " ")]
	if !known && words[0] == "history" && (strings.Contains(words[1], ".") || didYouMean(cmd, words[1], "") == "") {
		right, known, tried = "floeberg table history NAME, or floeberg undo NAME", true, 1
	}
	if !known {
		return err
	}
	if len(words) > tried {
		right = strings.ReplaceAll(right, "NAME", printable(shellWord(words[len(words)-1])))
	}
	return &usageError{fmt.Errorf("there is no such command; use: %s", right)}
}
