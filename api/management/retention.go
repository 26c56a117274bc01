package management

import "fmt"

// Retention is the status of a table's property floeberg.retain-rows.
type Retention struct {
	Days      int64  `json:"days,omitempty" doc:"Absent if the rule is invalid."`
	Column    string `json:"column,omitempty" doc:"The current name of the column in floeberg.retain-by."`
	KeepsFrom string `json:"keeps_from,omitempty" doc:"The oldest date whose rows all stay today, as YYYY-MM-DD."`
	LastRun   string `json:"last_run,omitempty" doc:"What the last run with this rule has removed, and kept for lack of proof, for people."`
	Problem   string `json:"problem,omitempty" doc:"Why no scheduled run removes rows, for people."`

	EnableCommand string `json:"enable_command,omitempty" doc:"Turns the table's maintenance on. Absent if its snapshots expire already."`

	NeedsConfirmation bool `json:"needs_confirmation,omitempty" doc:"Removals wait for a run that ignores the guard expired-rows."`
}

// Summary returns the status in one line. r is nil for a table without a retention rule.
func (r *Retention) Summary() string {
	switch {
	case r == nil:
		return "none"
	case r.Days == 0:
		return "not in force: " + r.Problem
	}
	text := fmt.Sprintf("%dd by %s, which today keeps the rows from %s on", r.Days, r.Column, r.KeepsFrom)
	if r.Problem != "" {
		text += "; not in force: " + r.Problem
	}
	if r.LastRun != "" && r.LastRun != r.Problem {
		text += "; last run: " + r.LastRun
	}
	if r.EnableCommand != "" {
		text += "; the removed rows stay in older snapshots until you turn maintenance on: " + r.EnableCommand
	}
	return text
}

// RetentionPreview counts the partitions and rows that a rule would remove today.
type RetentionPreview struct {
	Retention  *Retention `json:"retention,omitempty" doc:"Absent if the table would have no rule."`
	Partitions int        `json:"partitions"`
	Rows       int64      `json:"rows" doc:"Includes rows that delete files hide, as total_rows does."`
	TotalRows  int64      `json:"total_rows"`
	Summary    []string   `json:"summary,omitempty" doc:"The consequences, for people."`
}
