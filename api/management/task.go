package management

import (
	"time"
)

// Task is work that outlives its request.
type Task struct {
	ID           string              `json:"id"`
	Kind         string              `json:"kind" schema:"enum: [purge, maintain, measure]"`
	Status       string              `json:"status" schema:"enum: [waiting, running, done, cancelled]"`
	CreatedAt    time.Time           `json:"created_at"`
	Principal    string              `json:"principal" doc:"The principal that requested the task."`
	Warehouse    string              `json:"warehouse"`
	Namespace    []string            `json:"namespace"`
	Name         string              `json:"name" doc:"The former name of the table. Empty for a measurement."`
	Node         *string             `json:"node" doc:"The node that works on it."`
	Failures     int                 `json:"failures" doc:"Number of failed attempts."`
	LastError    *string             `json:"last_error" doc:"The error of the last failed attempt."`
	RetryAt      *time.Time          `json:"retry_at" doc:"Time of the next attempt."`
	FilesDeleted uint64              `json:"files_deleted"`
	FilesKept    uint64              `json:"files_kept" doc:"Number of files that are not deleted: those outside of the table's own directories, and those that another table may need, for which a later task follows."`
	FilesLeft    uint64              `json:"files_left" doc:"Number of files that a purge has left in the table's directories because the table does not refer to them, as after a failed write."`
	FinishedAt   *time.Time          `json:"finished_at"`
	DryRun       bool                `json:"dry_run,omitempty" doc:"The task is a dry run of maintenance, which changes nothing."`
	Step         string              `json:"step,omitempty" doc:"What a maintenance run does now, for people."`
	Results      []MaintenanceResult `json:"results,omitempty"`
}

// TaskList is a page of tasks.
type TaskList struct {
	Tasks         []Task `json:"tasks"`
	NextPageToken string `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}
