package node

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

// ProxyCommand returns "floeberg proxy".
func ProxyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "proxy", Short: "Configure HAProxy and keepalived on this machine", Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(proxyUpdateCommand(), staleReadsCommand(), resetClientsCommand(), handOverCommand())
	return cmd
}

func proxyUpdateCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "update",
		Short: "Generate the files of HAProxy and keepalived, and start or reload them",
		Long: `Generate the files of HAProxy and keepalived from the configuration in /etc/floeberg, and start
or reload them. It needs root, and never overwrites an edited file. After the first time,
systemd runs it when the cluster's members or a certificate change.`,
		Args: cli.NoArgs,
	}
	dryRun := cmd.Flags().Bool("dry-run", false, "print the files, and change nothing")
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		cfg, err := loadProxyConfig()
		if err != nil {
			return err
		}
		if *dryRun {
			return printProxyFiles(p, cfg)
		}
		updated, err := proxy.Machine{}.Update(cmd.Context(), cfg)
		if err != nil {
			return err
		}
		return p.Print(map[string][]string{"updated": append([]string{}, updated...)}, func(w io.Writer) error {
			text := "Nothing has changed."
			if len(updated) > 0 {
				text = "Updated " + strings.Join(updated, " and ") + "."
			}
			_, err := fmt.Fprintln(w, text)
			return err
		})
	})
	return cmd
}

func loadProxyConfig() (*config.Config, error) {
	sources, err := config.Installed("/")
	if err != nil {
		return nil, err
	}
	return config.Load(sources)
}

func printProxyFiles(p *cli.Printer, cfg *config.Config) error {
	members, err := proxy.ReadMembers(cfg.Proxy.MembersFile)
	if err != nil {
		return err
	}
	files, err := proxy.Files(cfg, members)
	if err != nil {
		return err
	}
	texts := map[string]string{}
	for path, content := range files {
		texts[path] = string(content)
	}
	return p.Print(texts, func(w io.Writer) error {
		for _, path := range slices.Sorted(maps.Keys(texts)) {
			if _, err := fmt.Fprintf(w, "==> %s <==\n%s\n", path, texts[path]); err != nil {
				return err
			}
		}
		return nil
	})
}
