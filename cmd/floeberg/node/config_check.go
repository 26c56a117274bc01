package node

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/check"
)

// configReport is the output of config check.
type configReport struct {
	Valid    bool            `json:"valid"`
	Files    []string        `json:"files"`
	Findings []check.Finding `json:"findings,omitempty"`
}

func configCheckCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check",
		Short: "List all problems in the configuration, without starting a node",
		Long: `List all problems in the configuration, without starting a node. Without --config, it checks what
the installed service reads: /etc/floeberg/floeberg.toml and /etc/floeberg/environment.
With --online, it also tests the buckets, credentials, STS, the store's certificate, the clock
and the ports, and asks the hosts in join for their node ids. It writes and deletes small objects,
also in the ways that clients do.`,
		Args: cli.NoArgs,
	}
	given := make(map[string]string)
	cli.AddSettings(cmd, config.Settings(), given)
	cmd.SetUsageFunc(cli.SettingsUsage)
	online := cmd.Flags().Bool("online", false, "also test the object stores, the clock and the ports")
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		from, files, err := sourcesToCheck(given)
		if err != nil {
			return err
		}
		cfg, err := config.Load(from)
		if err != nil {
			return listProblems(cmd.ErrOrStderr(), files, err)
		}
		found := slices.Concat(check.Certificate(cfg, check.HAProxyFile), check.GroupMaps(cfg))
		if from.File() == config.InstalledFile {
			found = append(found, check.Readable(cmd.Context(), config.ServiceUser, append(cfg.Paths(), config.InstalledFile))...)
		}
		if *online {
			found = slices.Concat(found, check.Node(cmd.Context(), cfg), check.Online(cmd.Context(), cfg))
		}
		report := configReport{Valid: !check.Failed(found), Files: files, Findings: found}
		if err := p.Print(report, func(w io.Writer) error { return report.write(w, *online) }); err != nil || report.Valid {
			return err
		}
		return errors.New("a node can't work with these settings")
	})
	return cmd
}

// sourcesToCheck returns the configuration sources to check, and the paths of their files. It uses the installed
// service's configuration, unless the user has named a different file.
func sourcesToCheck(given map[string]string) (from config.Sources, files []string, err error) {
	from = config.Sources{Flags: given, Environ: os.Environ(), MemoryLimitMB: config.MemoryLimitMB()}
	named := from.File()
	if named != "" && named != config.InstalledFile {
		return from, []string{named}, nil
	}
	service, err := config.Installed("")
	switch {
	case named != "" && errors.As(err, new(*fs.PathError)): // the caller may have set the variables
		return from, []string{named}, nil
	case errors.Is(err, fs.ErrNotExist):
		return from, []string{}, nil
	case err != nil:
		return from, nil, err
	case named == "":
		from.Environ = nil // The service does not see this shell's variables.
	}
	maps.Copy(from.Flags, service.Flags)
	from.Environ, files = append(from.Environ, service.Environ...), []string{config.InstalledFile}
	if len(service.Environ) > 0 {
		files = append(files, config.InstalledEnvironment)
	}
	for _, pair := range service.Environ { // Libraries read variables such as AWS_REGION and HTTPS_PROXY themselves.
		name, value, _ := strings.Cut(pair, "=")
		_ = os.Setenv(name, value) // systemd ignores an invalid name too
	}
	return from, files, nil
}

// listProblems prints one problem per line if err contains more than one. It returns the error with which the command should fail.
func listProblems(w io.Writer, files []string, err error) error {
	if problems, ok := errors.AsType[config.Problems](err); ok && len(problems) > 1 {
		for _, problem := range problems {
			fmt.Fprintln(w, cli.Printable(problem.Error()))
		}
		err = cli.Usagef("the settings have %d problems", len(problems))
	}
	if len(files) == 0 || strings.Contains(err.Error(), files[0]) {
		return err
	}
	return fmt.Errorf("%w (read %s)", err, strings.Join(files, " and "))
}

func (r configReport) write(w io.Writer, online bool) error {
	lines, result := []string{"Read " + cli.Printable(strings.Join(r.Files, " and ")) + "."}, "The settings are valid."
	if len(r.Files) == 0 {
		lines[0], result = "No configuration file was read: name one with --config.", "Flags and environment variables have no errors."
	}
	for _, f := range r.Findings {
		level := "error: "
		if f.Warning {
			level = "warning: "
		}
		lines = append(lines, level+cli.Printable(f.String()))
	}
	switch {
	case r.Valid && online:
		lines = append(lines, result+" The online checks have passed.")
	case r.Valid:
		lines = append(lines, result+" Buckets and credentials were not tested: add --online.")
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "\n"))
	return err
}
