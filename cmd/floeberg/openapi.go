package main

import (
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api"
)

const outputYAML = "yaml"

func openapiCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "openapi",
		Short: "Print the OpenAPI description of all endpoints outside the Iceberg protocol",
		Args:  noArgs,
	}
	format := cmd.Flags().StringP("output", "o", outputYAML, "yaml or json")
	completeFlag(cmd, "output", fixed(outputYAML, outputJSON))
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch *format {
		case outputYAML:
			doc, err := api.DescriptionYAML()
			if err != nil {
				return err
			}
			_, err = cmd.OutOrStdout().Write(doc)
			return err
		case outputJSON:
			doc, err := api.DescriptionJSON()
			if err != nil {
				return err
			}
			return writeJSON(cmd.OutOrStdout(), json.RawMessage(doc))
		}
		return usagef("--output: expected yaml or json, not %q", *format)
	}
	return cmd
}
