package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/internal/config"
)

func configCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "config",
		Short: "Check the settings of a node, or print an example",
		Args:  noArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(configExampleCommand(), configCheckCommand())
	return cmd
}

func configExampleCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "example",
		Short: "Print a settings file with every setting at its default",
		Args:  noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return config.WriteExample(cmd.OutOrStdout())
		},
	}
}

func configCheckCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check",
		Short: "List all problems of the settings, without starting a node",
		Args:  noArgs,
	}
	load := settingFlags(cmd)
	runLocally(cmd, func(cmd *cobra.Command, p *printer, _ []string) error {
		_, err := load()
		if problems, ok := errors.AsType[config.Problems](err); ok && len(problems) > 1 {
			for _, problem := range problems {
				fmt.Fprintln(cmd.ErrOrStderr(), printable(problem.Error()))
			}
			return &usageError{fmt.Errorf("the settings have %d problems", len(problems))}
		}
		if err != nil {
			return err
		}
		return p.print(map[string]bool{"valid": true}, func(w io.Writer) error {
			_, err := fmt.Fprintln(w, "The settings are valid.")
			return err
		})
	})
	return cmd
}
