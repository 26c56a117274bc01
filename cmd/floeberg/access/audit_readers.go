package access

import (
	"io"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func auditReadersCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "readers [NAME]",
		Short: "List who has read the tables of a namespace that you own",
		Long: `List who has read a table, or the tables of a namespace; without NAME, those of the warehouse.
You must own NAME or be an admin. Loading a table's metadata counts as a read. Further reads
may have followed within an hour of LAST READ.`,
		Example: "  floeberg audit readers sales --since 30d",
		Args:    cli.AtMostOneArg,
	}
	since := cli.TimeFlag(cmd.Flags(), "since", "only reads from this time on (default 7d): "+cli.TimeForms)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		query := url.Values{}
		if len(args) > 0 {
			name, err := cli.NameArg(args[0])
			if err != nil {
				return err
			}
			query.Set("path", cli.PathParam(name))
		}
		if !since.IsZero() {
			query.Set("since", since.Format(time.RFC3339Nano))
		}
		return cli.CallAndPrint(cmd, r, management.OpListReaders.With(query), func(w io.Writer, list *management.ReaderList) error {
			r.Warn(list.Warnings)
			return cli.WriteTable(w, []string{"TABLE", "READER", "LAST READ", "READER'S ID"}, cli.RowsOf(list.Readers, func(one *management.TableReader) []string {
				return []string{client.Name(one.Table).String(), cli.OrDash(one.Name), cli.TimeText(one.LastReadAt), one.Principal}
			}))
		})
	})
	return cmd
}
