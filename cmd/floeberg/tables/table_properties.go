package tables

import (
	"context"
	"io"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/inherit"
)

// effectiveProperties asks the node for the properties that are in effect for a table. The result is empty for other catalogs
// and past points in time.
func effectiveProperties(ctx context.Context, c *client.Client, name client.Name) (management.EffectiveProperties, error) {
	found, err := client.Call(ctx, c, management.OpShowEffectiveProperties.Of(name))
	switch {
	case err == nil:
		return *found, nil
	case client.IsUnsupported(err), client.IsForbidden(err):
		err = nil
	}
	return management.EffectiveProperties{}, err
}

func writeEffectiveProperties(w io.Writer, properties []management.EffectiveProperty) error {
	return cli.WriteSection(w, []string{"EFFECTIVE PROPERTY", "VALUE", "FROM"}, cli.RowsOf(properties, func(p *management.EffectiveProperty) []string {
		from := p.Origin
		purgesByDefault := p.Name == inherit.PurgeOnDrop && p.Origin == string(inherit.FromDefault) && (p.Value == "true" || p.Exemption != "")
		if purgesByDefault {
			from = inherit.EraseWithin
		}
		if p.Namespace != nil {
			from += " " + client.Name(p.Namespace).String()
		}
		if p.Exemption != "" {
			from += " sets true, but " + p.Exemption
		}
		if p.Ignored != nil {
			from += " (namespace " + client.Name(p.Ignored).String() + " has a value that is not inherited; set it again to apply it)"
		}
		return []string{p.Name, p.Value, from}
	}))
}
