package management

import (
	"fmt"
	"slices"
)

// The steps of a dbt build.
const (
	// DbtStage is a change to the staged table or view. This temporary object holds the model's new content.
	DbtStage = "stage"
	// DbtPublish is the rename of the staged table or view to the model's name.
	DbtPublish = "publish"
	// DbtBackup is the rename of the model's previous build to a temporary name, or the drop of that previous build.
	DbtBackup = "backup"
)

// OperationBuild is the operation of a ChangeGroup in which dbt has created or replaced a model.
const OperationBuild = "build"

// DbtStep is the role of a change in a dbt build.
type DbtStep struct {
	Model []string `json:"model" doc:"The name for which the temporary name stands."`
	Step  string   `json:"step" schema:"enum: [stage, publish, backup]"`
}

// ChangeGroup is one entry in a displayed list of changes: a single change, or all steps of a dbt build.
type ChangeGroup struct {
	Change
	// Steps are the changes in the group, the newest first.
	Steps []Change
}

// GroupChanges combines the steps of each dbt build into one group. The changes must be sorted newest first. If a build has not
// changed its model, the build's steps stay separate. Steps of different principals are never combined.
func GroupChanges(changes []Change) (groups []ChangeGroup) {
	// mainOf maps the index of each build step to the index of the change that represents the whole build.
	mainOf := map[int]int{}
	for _, indexes := range changesByModel(changes) {
		for len(indexes) > 0 {
			length, main := newestBuild(changes, indexes)
			for _, i := range indexes[:length] {
				if main >= 0 && changes[i].Dbt != nil {
					mainOf[i] = main
				}
			}
			indexes = indexes[length:]
		}
	}
	steps := make([][]Change, len(changes))
	for i, c := range changes {
		main, joined := mainOf[i]
		if !joined {
			main = i
		}
		steps[main] = append(steps[main], c)
	}
	for i, c := range changes {
		if c.isDbt(DbtPublish, "rename") {
			c.Operation, c.From, c.Summary = OperationBuild, nil, "by dbt"
		}
		if steps[i] != nil {
			groups = append(groups, ChangeGroup{c, steps[i]})
		}
	}
	return groups
}

// OpenBuilds counts the dbt builds of which the list has only the later steps. These builds began before the oldest change in the list.
func OpenBuilds(changes []Change) int {
	open := map[string]bool{}
	for _, c := range changes {
		if c.isDbt(DbtStage, "create") {
			delete(open, c.modelKey())
		} else if c.Dbt != nil {
			open[c.modelKey()] = true
		}
	}
	return len(open)
}

// changesByModel groups the indexes of changes by principal and dbt model. A model's group also includes the changes to the temporary tables
// and views that dbt uses to build the model.
func changesByModel(changes []Change) map[string][]int {
	indexes := map[string][]int{}
	for i, c := range changes {
		maintainsModel := c.Maintenance && c.Dbt == nil // Trino's statistics of a staged table are part of its build.
		if c.Kind != "namespace" && !maintainsModel {
			key := c.modelKey()
			indexes[key] = append(indexes[key], i)
		}
	}
	return indexes
}

func (c *Change) modelKey() string {
	model := c.Path
	if c.Dbt != nil {
		model = c.Dbt.Model
	}
	return fmt.Sprintf("%q %q", c.By.ID, model)
}

func (c *Change) isDbt(step, operation string) bool {
	return c.Dbt != nil && c.Dbt.Step == step && c.Operation == operation
}

// newestBuild finds a model's newest dbt build. length is the number of changes in that build. main is the index of the change that
// modified the model itself, or -1 if the model's newest changes are not a build.
func newestBuild(changes []Change, indexes []int) (length, main int) {
	last := &changes[indexes[0]]
	// An incremental build merges the staged rows into the model, and then drops the staged table.
	incremental := last.isDbt(DbtStage, "drop")
	if !incremental && !last.isDbt(DbtBackup, "drop") && !last.isDbt(DbtPublish, "rename") {
		return 1, -1
	}
	main = -1
	for _, i := range indexes {
		c := &changes[i]
		publishes := c.isDbt(DbtPublish, "rename")
		endsEarlierBuild := length > 0 && c.Dbt != nil && c.Operation == "drop" || publishes && (incremental || main >= 0)
		if endsEarlierBuild {
			break
		}
		merges := incremental && c.Dbt == nil && slices.ContainsFunc(c.Details, func(d ChangeDetail) bool { return d.Type == DetailSnapshot })
		if main < 0 && (publishes || merges) {
			main = i
		}
		length++
		if c.isDbt(DbtStage, "create") {
			break
		}
	}
	return length, main
}
