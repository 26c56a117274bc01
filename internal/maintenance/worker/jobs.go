package worker

import (
	"fmt"
	"slices"
	"strings"
)

// Job is one of the things that a run does to a table. The names are stored and shown.
type Job string

// The jobs.
const (
	Compact   Job = "compact"
	Manifests Job = "manifests"
	Expire    Job = "expire"
	Orphans   Job = "orphans"
)

// AllJobs returns the jobs in the order in which they run: each leaves work for those after it.
func AllJobs() []Job { return []Job{Compact, Manifests, Expire, Orphans} }

// ParseJobs parses "all", "off" or a list with commas. It returns the jobs in the order in which they run.
func ParseJobs(text string) ([]Job, error) {
	text = strings.ToLower(strings.TrimSpace(text))
	switch text {
	case "all":
		return AllJobs(), nil
	case "off":
		return nil, nil
	}
	var named []Job
	for name := range strings.SplitSeq(text, ",") {
		job := Job(strings.TrimSpace(name))
		if !slices.Contains(AllJobs(), job) {
			return nil, fmt.Errorf("expected all, off or a list of expire, orphans, manifests and compact with commas, not %.60q", text)
		}
		named = append(named, job)
	}
	return slices.DeleteFunc(AllJobs(), func(job Job) bool { return !slices.Contains(named, job) }), nil
}

// FormatJobs is the reverse of ParseJobs.
func FormatJobs(jobs []Job) string {
	switch len(jobs) {
	case 0:
		return "off"
	case len(AllJobs()):
		return "all"
	}
	names := make([]string, len(jobs))
	for i, job := range jobs {
		names[i] = string(job)
	}
	return strings.Join(names, ",")
}

// The outcomes of a job.
const (
	// Done means that the job has done all that there was to do.
	Done = "done"
	// Skipped means that the job must not run on the table as it is.
	Skipped = "skipped"
	// Failed means that the job may succeed later.
	Failed = "failed"
)
