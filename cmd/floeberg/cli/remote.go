// Package cli has the commands' shared code: the connection to the nodes, flags and arguments, output, prompts and
// completion.
package cli

import (
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/contexts"
)

// The defaults of --addr and --key.
const (
	AddrEnv     = "FLOEBERG_ADDR"
	KeyEnv      = "FLOEBERG_KEY"
	DefaultAddr = "http://127.0.0.1:8181"
)

// Remote combines a connection to the nodes with a Printer for the command's output.
type Remote struct {
	*client.Client
	*Printer
}

// Connect is a function that reads a command's connection flags, and returns a connection to the nodes. The caller must close the result.
type Connect func(cmd *cobra.Command) (*Remote, error)

// Connected returns the RunE function for a command that needs a connection, for example to the nodes. The returned function
// opens the connection, calls run, and closes the connection.
func Connected[C interface{ Close() }](open func(*cobra.Command) (C, error), run func(cmd *cobra.Command, c C, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := open(cmd)
		if err != nil {
			return err
		}
		defer c.Close()
		err = run(cmd, c, args)
		switch r := any(c).(type) {
		case *Remote:
			return r.withWayBack(cmd, args, r.withLoginHint(cmd, err))
		case interface {
			withLoginHint(*cobra.Command, error) error
		}: // it embeds a connection
			return r.withLoginHint(cmd, err)
		}
		return err
	}
}

// ofWarehouse lists the command groups that use --warehouse. The other groups accept the flag, but hide it in their help.
var ofWarehouse = []string{
	"connect", "namespace", "table", "view", "clone", "undo", "events", "search", "usage", "reclaim", "import", "export",
	"grant", "revoke", "grants", "mask", "filter", "policy", "audit", "bench",
}

// RemoteCommand returns a group of commands that call a node. Their --output flag accepts table, json and the given formats.
func RemoteCommand(use, short, long string, formats ...string) (*cobra.Command, Connect) {
	cmd := &cobra.Command{
		Use: use, Short: short, Args: NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	if long != "" {
		cmd.Long = short + ".\n\n" + long
	}
	flags := cmd.PersistentFlags()
	flags.SortFlags = false
	flags.String("addr", "", "nodes to call, comma-separated; if one fails, the next is tried (default $"+AddrEnv+", else the current context, else "+DefaultAddr+")")
	flags.String("key", "", "API key or token (default $"+KeyEnv+", else the one that floeberg login saved for the address)")
	flags.String("warehouse", "", "name of the warehouse (default the cluster's default warehouse)")
	flags.Lookup("warehouse").Hidden = !slices.Contains(ofWarehouse, cmd.Name())
	DurationFlag(flags, "timeout", 45*time.Second, "time limit for a request, with all its attempts")
	output := outputFlag(flags, formats...)
	return cmd, func(cmd *cobra.Command) (*Remote, error) {
		out, err := output(cmd)
		if err != nil {
			return nil, err
		}
		c, err := newClient(cmd)
		if err != nil {
			return nil, err
		}
		return &Remote{c, out}, nil
	}
}

// newClient returns a client for the connection flags of a command below a RemoteCommand.
func newClient(cmd *cobra.Command) (*client.Client, error) {
	c, err := ActiveContext(cmd)
	if err != nil {
		return nil, err
	}
	return ClientFor(cmd, c)
}

// ClientFor returns a client for a context, with the command's timeout and warehouse.
func ClientFor(cmd *cobra.Command, c contexts.Context) (*client.Client, error) {
	timeout := TimeoutOf(cmd)
	if timeout <= 0 {
		return nil, Usagef("--timeout: expected a duration such as 45s, not %s", timeout)
	}
	roots, err := trustedCAs(c.CAFile)
	if err != nil {
		return nil, err
	}
	opts := client.Options{Addresses: c.Addresses, Key: c.Token, RootCAs: roots, Timeout: timeout}
	if warehouse := cmd.Flag("warehouse"); warehouse != nil {
		opts.Warehouse = warehouse.Value.String()
	}
	if cmd.Name() == "apply" { // It must not rely on a mask that is already dropped.
		opts.Header = http.Header{"Floeberg-Consistency": {"linearizable"}}
	}
	return client.New(opts)
}

// TimeoutOf returns the value of --timeout, or 0 if the command accepts that flag but does not use it.
func TimeoutOf(cmd *cobra.Command) time.Duration {
	if timeout, ok := cmd.Flag("timeout").Value.(*durationValue); ok {
		return time.Duration(*timeout)
	}
	return 0
}

// DefaultTimeout sets --timeout, unless the user did. Call it before connecting.
func DefaultTimeout(cmd *cobra.Command, timeout string) error {
	if cmd.Flags().Changed("timeout") {
		return nil
	}
	return cmd.Flags().Set("timeout", timeout)
}

// WithTimeout returns a Connect that uses a different default for --timeout.
func (c Connect) WithTimeout(timeout string) Connect {
	return func(cmd *cobra.Command) (*Remote, error) {
		if err := DefaultTimeout(cmd, timeout); err != nil {
			return nil, err
		}
		return c(cmd)
	}
}

// CallAndPrint calls an operation without a request body, and prints the response.
func CallAndPrint[T any](cmd *cobra.Command, r *Remote, op management.Operation[management.None, T], asText func(io.Writer, *T) error) error {
	return SendAndPrint(cmd, r, op, management.None{}, asText)
}

// SendAndPrint calls an operation with a request body, and prints the response.
func SendAndPrint[B, T any](cmd *cobra.Command, r *Remote, op management.Operation[B, T], body B, asText func(io.Writer, *T) error) error {
	response, err := client.Send(cmd.Context(), r.Client, op, body)
	if err != nil {
		return err
	}
	return r.Print(response, func(w io.Writer) error { return asText(w, response) })
}

const (
	// PollInterval is how often the state of a long operation is requested.
	PollInterval = 250 * time.Millisecond
	// PollTimeout is how long polling continues while the cluster is unreachable. It is longer than an election and a restart take.
	PollTimeout = time.Minute
)
