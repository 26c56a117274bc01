package management

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/ops/restore"
)

// RestoreRequest is a request for a restore.
type RestoreRequest struct {
	// ID makes the request idempotent. Default is the Idempotency-Key, or a new ID.
	ID string `json:"id"`
	// From is the URL of the snapshot store; default is the cluster's own.
	From string `json:"from"`
	// ClusterID is the cluster that made the snapshot; default is this cluster.
	ClusterID string `json:"cluster_id"`
	// Snapshot is a snapshot's ID; default is the newest suitable one.
	Snapshot string `json:"snapshot"`
	// At most one of these selects a later point than the snapshot's.
	ToIndex uint64     `json:"to_index"`
	ToTime  *time.Time `json:"to_time"`
	ToEnd   bool       `json:"to_end"`
}

// Restore is the progress or the result of a restore.
type Restore struct {
	ID         string     `json:"id"`
	Status     string     `json:"status"`
	Node       string     `json:"node"`
	StartedAt  time.Time  `json:"started_at"`
	FinishedAt *time.Time `json:"finished_at"`
	Store      string     `json:"store"`
	ClusterID  string     `json:"cluster_id"`
	Backup     string     `json:"backup"`
	// Index, Term and Time are of the last restored log entry. StateChecksum is the
	// checksum of the lost cluster's state at that entry; null until known.
	Index         uint64     `json:"index"`
	Term          uint64     `json:"term"`
	Time          *time.Time `json:"time"`
	StateChecksum *string    `json:"state_checksum"`
	BytesDone     uint64     `json:"bytes_done"`
	BytesTotal    uint64     `json:"bytes_total"`
	BytesWritten  uint64     `json:"bytes_written"`
	Entries       uint64     `json:"entries"`
	// Tables counts views too.
	Tables          uint64        `json:"tables"`
	Checked         uint64        `json:"checked"`
	MissingCount    uint64        `json:"missing_count"`
	Missing         []MissingFile `json:"missing"`
	Unchecked       uint64        `json:"unchecked"`
	UncheckedReason *string       `json:"unchecked_reason"`
	Error           *string       `json:"error"`
}

// MissingFile is a table or a view whose metadata file is missing.
type MissingFile struct {
	Warehouse        string   `json:"warehouse"`
	Namespace        []string `json:"namespace"`
	Name             string   `json:"name"`
	View             bool     `json:"view"`
	MetadataLocation string   `json:"metadata_location"`
}

func restoreOf(r *restore.Restore) Restore {
	out := Restore{
		ID: r.ID, Status: string(r.Status), Node: r.Node, StartedAt: r.Started, FinishedAt: optionalTime(r.Finished),
		Store: r.Store, ClusterID: r.ClusterID, Backup: r.Snapshot,
		Index: r.Index, Term: r.Term, Time: optionalTime(r.Time), StateChecksum: optionalText(r.Checksum),
		BytesDone: r.BytesRead, BytesTotal: r.BytesTotal, BytesWritten: r.BytesWritten, Entries: r.Entries,
		Tables: r.Tables, Checked: r.Checked, MissingCount: r.MissingCount, Missing: []MissingFile{},
		Unchecked: r.Unchecked, UncheckedReason: optionalText(r.UncheckedReason), Error: optionalText(r.Error),
	}
	for _, f := range r.Missing {
		out.Missing = append(out.Missing, MissingFile{
			Warehouse: f.GetWarehouse(), Namespace: append([]string{}, f.GetNamespace()...), Name: f.GetName(),
			View: f.GetView(), MetadataLocation: f.GetMetadataLocation(),
		})
	}
	return out
}

func (a *api) startRestore(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body struct {
		RestoreRequest
		ToIndex jsonbody.Integer `json:"to_index"`
	}
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	index, err := body.ToIndex.Natural("to_index")
	if err != nil {
		return nil, err
	}
	request := restore.Request{
		ID: cmp.Or(body.ID, c.Change().Key, uuid.NewString()), Principal: c.Principal.ID,
		From: body.From, ClusterID: body.ClusterID, Snapshot: body.Snapshot,
		ToIndex: index, ToEnd: body.ToEnd,
	}
	if body.Snapshot == backup.NewestID {
		request.Snapshot = ""
	}
	if body.ToTime != nil {
		request.ToTime = *body.ToTime
	}
	r, err := a.Restores.Start(ctx, request)
	if err != nil {
		return nil, err
	}
	object := &c.Target().Object
	object.Name, object.ID = cmp.Or(r.Snapshot, object.Name), r.ID
	reply, err := serve.JSON(r.LogIndex, restoreOf(r))
	if err == nil {
		reply.Status = http.StatusAccepted
	}
	return reply, err
}

func (a *api) showRestore(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	r, err := a.Restores.Get(ctx, c.Param("restore"))
	if err != nil {
		return nil, err
	}
	return serve.JSON(r.LogIndex, restoreOf(r))
}
