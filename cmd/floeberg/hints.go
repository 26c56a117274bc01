package main

import (
	"context"
	"fmt"
	"net/url"
	"slices"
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
	if path, err := r.WarehousePath(ctx, "/changes"); err == nil && kind != client.KindNamespace {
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
