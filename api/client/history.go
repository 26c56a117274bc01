package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/management"
)

// HistoryEntry is a snapshot with a few fields of its summary. It is small, because a table can have hundreds of thousands of snapshots.
type HistoryEntry struct {
	ID          int64   `json:"snapshot-id"`
	ParentID    int64   `json:"parent-snapshot-id"` // 0 if there is none
	Sequence    int64   `json:"sequence-number"`    // 0 in format version 1
	TimestampMs int64   `json:"timestamp-ms"`
	Summary     Summary `json:"summary"`
	// Details is set only for the snapshot with the id that the caller passed to Client.History.
	Details *SnapshotDetails `json:"-"`
}

// SnapshotDetails has the fields of a snapshot that a HistoryEntry lacks.
type SnapshotDetails struct {
	SchemaID     *int              `json:"schema-id"`
	ManifestList string            `json:"manifest-list"`
	Summary      map[string]string `json:"summary"`
}

// CreatedAt returns the time of the snapshot.
func (e *HistoryEntry) CreatedAt() time.Time { return timeOfMs(e.TimestampMs) }

// History returns all snapshots of a table, the newest first. It decodes the response as a stream, so the whole metadata document is never in
// memory. The parameter "detailed" is a snapshot id, or 0 for none. History sets Details only for that snapshot.
func (c *Client) History(ctx context.Context, name Name, detailed int64) ([]HistoryEntry, error) {
	path, err := c.entryPath(ctx, KindTable, name)
	if err != nil {
		return nil, err
	}
	var all []HistoryEntry
	err = c.call(ctx, &request{method: http.MethodGet, path: path, header: acceptsOutline, stream: func(body io.Reader) (err error) {
		if all, err = decodeHistory(json.NewDecoder(body), detailed); err == nil {
			_, err = io.Copy(io.Discard, body) // otherwise the node logs a broken response
		}
		return err
	}}, nil)
	if err != nil {
		return nil, err
	}
	// Sort by sequence number, because the clocks of writers differ. Snapshots without a sequence number are sorted by timestamp, and then
	// by the order in which they were added.
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b HistoryEntry) int {
		return cmp.Or(cmp.Compare(b.Sequence, a.Sequence), cmp.Compare(b.TimestampMs, a.TimestampMs))
	})
	return all, nil
}

// NewestSnapshots returns up to limit of a table's newest snapshots, and the total number of snapshots. Unlike History,
// it leaves Sequence unset. The limit must not exceed management.MaxSnapshots. It fails if the client reads a past
// state of the warehouse (NAME@TIME).
func (c *Client) NewestSnapshots(ctx context.Context, name Name, limit int) (newest []HistoryEntry, total int, _ error) {
	list, err := Call(ctx, c, management.OpListSnapshots.Of(name).With(url.Values{"limit": {fmt.Sprint(limit)}}))
	if err != nil {
		return nil, 0, err
	}
	for _, s := range list.Snapshots {
		entry := HistoryEntry{ID: s.ID, TimestampMs: s.TimestampMs, Summary: *SummaryOf(s.Summary)}
		if s.ParentID != nil {
			entry.ParentID = *s.ParentID
		}
		newest = append(newest, entry)
	}
	return newest, list.Total, nil
}

// decodeHistory decodes a load response, and stops after its last snapshot.
func decodeHistory(d *json.Decoder, detailed int64) (all []HistoryEntry, err error) {
	for _, name := range []string{"metadata", "snapshots"} {
		if found, err := seekMember(d, name); !found {
			return nil, err
		}
	}
	if err := expectDelim(d, '['); err != nil {
		return nil, err
	}
	for d.More() {
		all = append(all, HistoryEntry{})
		if err := all[len(all)-1].decode(d, detailed); err != nil {
			return nil, err
		}
	}
	return all, expectDelim(d, ']')
}

// decode reads the next snapshot.
func (e *HistoryEntry) decode(d *json.Decoder, detailed int64) error {
	if detailed == 0 {
		return d.Decode(e)
	}
	var raw json.RawMessage
	if err := d.Decode(&raw); err != nil {
		return err
	}
	if err := json.Unmarshal(raw, e); err != nil || e.ID != detailed {
		return err
	}
	return json.Unmarshal(raw, &e.Details)
}

// seekMember reads a JSON object until it finds the member with the given name, and stops before that member's value. It reports whether the
// member exists.
func seekMember(d *json.Decoder, name string) (bool, error) {
	if err := expectDelim(d, '{'); err != nil {
		return false, err
	}
	for d.More() {
		if key, err := d.Token(); err != nil || key == name {
			return err == nil, err
		}
		if err := d.Decode(&json.RawMessage{}); err != nil {
			return false, err
		}
	}
	return false, expectDelim(d, '}')
}

func expectDelim(d *json.Decoder, want json.Delim) error {
	got, err := d.Token()
	if err == nil && got != want {
		return fmt.Errorf("the response can't be read: expected %v, not %v", want, got)
	}
	return err
}
