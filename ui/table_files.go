package ui

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/api/client"
)

// measureFiles stops after maxMeasuredFiles files, or after maxPlanRequests requests.
const maxMeasuredFiles, maxPlanRequests = 20_000, 20

// sizeLimits are the upper limits of sizeClasses.
var (
	sizeLimits  = [...]int64{100e3, 1e6, 32e6, 128e6, 512e6}
	sizeClasses = [...]string{"under 100 kB", "100 kB to 1 MB", "1 to 32 MB", "32 to 128 MB", "128 to 512 MB", "512 MB or more"}
)

// fileSizes is a histogram of data files.
type fileSizes struct {
	counts  [len(sizeClasses)]uint64
	total   uint64
	partial bool
}

// averageFileSize returns the average size of a table's files. The average includes delete files, because a snapshot summary has only one total size
// for all files. The table must have a current snapshot.
func averageFileSize(t *client.Table) client.Count {
	s := client.SummaryOf(t.CurrentSnapshot.Summary)
	if !s.TotalSize.Known || s.TotalFiles.N == 0 {
		return client.Count{}
	}
	return client.Count{N: s.TotalSize.N / (s.TotalFiles.N + s.TotalDeleteFiles.N), Known: true}
}

// measureFiles returns a histogram of a snapshot's data file sizes. It gets the sizes by planning a scan, which reads the snapshot's manifests from
// the store.
func (r *request) measureFiles(at place, snapshotID int64) (sizes fileSizes, _ error) {
	ctx, cancel := context.WithTimeout(r.Context(), slowReadTimeout)
	defer cancel()
	table, err := r.api.CatalogPath(ctx, at.parent().name, "tables", titleOf(at))
	if err != nil {
		return sizes, err
	}
	var pending []string
	path, body := "/plan", map[string]any{"snapshot-id": snapshotID}
	for requests := 1; ; requests++ {
		var plan struct {
			Pending []string `json:"plan-tasks"`
			Tasks   []struct {
				File struct {
					Size int64 `json:"file-size-in-bytes"`
				} `json:"data-file"`
			} `json:"file-scan-tasks"`
		}
		if err := r.slowAPI.Post(ctx, table+path, body, &plan); err != nil {
			return sizes, err
		}
		for _, task := range plan.Tasks {
			class, atLimit := slices.BinarySearch(sizeLimits[:], task.File.Size)
			if atLimit {
				class++
			}
			sizes.counts[class]++
			sizes.total++
		}
		pending = append(pending, plan.Pending...)
		sizes.partial = len(pending) > 0
		if !sizes.partial || sizes.total >= maxMeasuredFiles || requests == maxPlanRequests {
			return sizes, nil
		}
		path, body, pending = "/tasks", map[string]any{"plan-task": pending[0]}, pending[1:]
	}
}
