package management_test

import (
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// Trino writes the statistics of a new table in a separate commit, which counts as maintenance. That commit must still be part of the build.
func TestBuildIncludesTheStatisticsOfItsStagedTable(t *testing.T) {
	t.Parallel()
	model := []string{"sales", "orders"}
	step := func(name string) *management.DbtStep { return &management.DbtStep{Model: model, Step: name} }
	groups := management.GroupChanges([]management.Change{
		{Operation: "commit", Path: model, Maintenance: true},
		{Operation: "drop", Dbt: step(management.DbtBackup)},
		{Operation: "rename", Dbt: step(management.DbtPublish)},
		{Operation: "rename", Dbt: step(management.DbtBackup)},
		{Operation: "commit", Dbt: step(management.DbtStage), Maintenance: true},
		{Operation: "create", Dbt: step(management.DbtStage)},
	})
	if len(groups) != 2 || groups[1].Operation != management.OperationBuild || len(groups[1].Steps) != 5 {
		t.Errorf("want the model's maintenance and one build, got %+v", groups)
	}
}
