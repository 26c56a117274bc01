package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

func proxyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "proxy", Short: "Configure HAProxy and keepalived on this machine", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(proxyUpdateCommand())
	return cmd
}

func proxyUpdateCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "update",
		Short: "Generate the files of HAProxy and keepalived, and start or reload them",
		Long: `Generate the files of HAProxy and keepalived from the configuration in /etc/floeberg, and start
or reload them. It needs root, and never overwrites an edited file. After the first time,
systemd runs it when the cluster's members or a certificate change.`,
		Args: noArgs,
	}
	dryRun := cmd.Flags().Bool("dry-run", false, "print the files, and change nothing")
	runLocally(cmd, func(cmd *cobra.Command, p *printer, _ []string) error {
		sources, err := config.Installed("/")
		if err != nil {
			return err
		}
		cfg, err := config.Load(sources)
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
		return p.print(map[string][]string{"updated": append([]string{}, updated...)}, func(w io.Writer) error {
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

func printProxyFiles(p *printer, cfg *config.Config) error {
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
	return p.print(texts, func(w io.Writer) error {
		for _, path := range slices.Sorted(maps.Keys(texts)) {
			if _, err := fmt.Fprintf(w, "==> %s <==\n%s\n", path, texts[path]); err != nil {
				return err
			}
		}
		return nil
	})
}
