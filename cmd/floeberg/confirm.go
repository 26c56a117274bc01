package main

import (
	"bufio"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

var (
	// errNotConfirmed is returned if the user does not confirm.
	errNotConfirmed = errors.New("not confirmed; nothing was changed")
	// errNoTerminal is returned if there is no terminal to ask for confirmation.
	errNoTerminal = errors.New("there is no terminal to ask for confirmation: confirm with --yes")
)

// yesFlag adds --yes. The returned function asks for confirmation if --yes is not set.
func yesFlag(cmd *cobra.Command) func(question string) error {
	yes := cmd.Flags().BoolP("yes", "y", false, "don't ask for confirmation")
	return func(question string) error {
		if *yes {
			return nil
		}
		if !isTerminal(cmd.InOrStdin()) {
			return asUsage(errNoTerminal)
		}
		fmt.Fprint(cmd.ErrOrStderr(), question+" [y/N] ")
		answer, err := bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
		if err != nil {
			return fmt.Errorf("%w: %w", errNotConfirmed, err)
		}
		switch strings.ToLower(strings.TrimSpace(answer)) {
		case "y", "yes":
			return nil
		}
		return errNotConfirmed
	}
}

// askAtTerminal is yesFlag for a command that scripts may call without --yes.
func askAtTerminal(cmd *cobra.Command) func(question string) error {
	confirm := yesFlag(cmd)
	return func(question string) error {
		if !isTerminal(cmd.InOrStdin()) {
			return nil
		}
		return confirm(question)
	}
}
