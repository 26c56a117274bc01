package rootcmd

import (
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

const outputYAML = "yaml"

func openapiCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "openapi",
		Short: "Print the OpenAPI description of all endpoints outside the Iceberg protocol",
		Args:  cli.NoArgs,
	}
	format := cmd.Flags().StringP("output", "o", outputYAML, "yaml or json")
	cli.CompleteFlag(cmd, "output", cli.FixedChoices(outputYAML, cli.OutputJSON))
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch *format {
		case outputYAML:
			doc, err := api.DescriptionYAML()
			if err != nil {
				return err
			}
			_, err = cmd.OutOrStdout().Write(doc)
			return err
		case cli.OutputJSON:
			doc, err := api.DescriptionJSON()
			if err != nil {
				return err
			}
			return cli.WriteJSON(cmd.OutOrStdout(), json.RawMessage(doc))
		}
		return cli.Usagef("--output: expected yaml or json, not %q", *format)
	}
	return cmd
}
