package backup

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm"
)

// manifestFormat is increased when older programs could no longer restore by a manifest.
const manifestFormat = 1

// Manifest describes a snapshot and its object. It contains no secrets.
type Manifest struct {
	Format int `json:"format"`
	// ID is the snapshot's name in its cluster's folder.
	ID        string `json:"id"`
	ClusterID string `json:"cluster_id"`
	Line      uint64 `json:"line,omitempty" doc:"Each revert of all machines begins a new line of backups. Missing for the first, 0."`
	// Abandoned is not stored: a listing sets it.
	Abandoned bool `json:"abandoned,omitempty" doc:"The backup is of an earlier line, and may have changes that the cluster has lost. Only a restore that names it uses it."`

	// Index and Term are those of the last log entry in the snapshot, Revision that of the last change.
	Index         uint64    `json:"index" doc:"The last log entry in the backup."`
	Term          uint64    `json:"term"`
	Time          time.Time `json:"time" doc:"The replicated time at that entry."`
	Revision      uint64    `json:"revision"`
	StateChecksum string    `json:"state_checksum" doc:"The checksum of every node's state at that index."`
	// Members are the nodes of the cluster at the time of the snapshot.
	Members      []Member `json:"members"`
	Predecessors []string `json:"predecessors,omitempty" doc:"The clusters from which this one was recovered, the latest first. Missing if there are none."`
	RestoredFrom string   `json:"restored_from,omitempty" doc:"The cluster whose backup was last restored into this one. Missing if there is none."`

	// Object is beside the manifest. Bytes and SHA256 are its size and hash as stored: compressed and possibly encrypted.
	Object      string `json:"object" doc:"The name of the object in the store."`
	Bytes       int64  `json:"bytes"`
	SHA256      string `json:"sha256" doc:"Checksum of the stored object."`
	Compression string `json:"compression" schema:"enum: [zstd]"`
	// Encryption is nil if the object is not encrypted.
	Encryption *Encryption `json:"encryption"`

	// CreatedAt is the time at which the snapshot was started, by the clock of its node.
	CreatedAt time.Time `json:"created_at"`
	Node      string    `json:"node" doc:"The node that wrote the backup."`
	Version   string    `json:"version" doc:"Version of the binary that wrote the backup."`
}

// Origin names the clusters that this one came from, as a suffix for its id. It is "" for a cluster that began empty.
func (m *Manifest) Origin() string {
	var out strings.Builder
	for _, id := range m.Predecessors {
		out.WriteString(", recovered from " + id)
	}
	if m.RestoredFrom != "" {
		out.WriteString(", restored from " + m.RestoredFrom)
	}
	return out.String()
}

// Summary describes the snapshot so that an operator can recognize its cluster.
func (m *Manifest) Summary() string {
	text := "backup of " + m.Time.UTC().Format("2006-01-02T15:04:05.000Z")
	for i, member := range m.Members {
		if i == 0 {
			text += ", nodes"
		}
		text += " " + member.Address
	}
	if m.Abandoned {
		text += ", abandoned"
	}
	return text + m.Origin()
}

// Member is a node of the cluster at the time of a snapshot.
type Member struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
}

// Encryption describes how an object is encrypted and which keys open it.
type Encryption struct {
	Method     string   `json:"method" schema:"enum: [age]"`
	Recipients []string `json:"recipients"`
}

// Values in manifests.
const (
	compressionZstd = "zstd"
	methodAge       = "age"
)

// describe copies the fields of a snapshot's header.
func (m *Manifest) describe(h fsm.Header) {
	m.ClusterID, m.Index, m.Term, m.Revision = h.ClusterID, h.Index, h.Term, h.Revision
	m.Time = time.UnixMilli(int64(h.TimeMs)).UTC()
	m.StateChecksum = hex.EncodeToString(h.Checksum[:])
}

// check compares a snapshot's header with the manifest.
func (m *Manifest) check(h fsm.Header) error {
	var actual Manifest
	actual.describe(h)
	if actual.ClusterID != m.ClusterID {
		return fmt.Errorf("%w: it belongs to %s, its manifest to %s", ErrForeign, actual.ClusterID, m.ClusterID)
	}
	if actual.Index != m.Index || actual.Term != m.Term || actual.Revision != m.Revision || !actual.Time.Equal(m.Time) || actual.StateChecksum != m.StateChecksum {
		return fmt.Errorf("%w: it has index %d and checksum %s, its manifest says index %d and checksum %s",
			ErrDamaged, actual.Index, actual.StateChecksum, m.Index, m.StateChecksum)
	}
	return nil
}

func (m *Manifest) encode() ([]byte, error) {
	data, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("manifest of %s: %w", m.ID, err)
	}
	return append(data, '\n'), nil
}

// decodeManifest decodes and checks the manifest of a snapshot.
func decodeManifest(id, clusterID string, data []byte) (*Manifest, error) {
	var m Manifest
	if err := json.Unmarshal(data, &m); err != nil {
		return nil, fmt.Errorf("%w: the manifest of %s can't be read: %w", ErrDamaged, id, err)
	}
	switch {
	case m.Format > manifestFormat:
		return nil, fmt.Errorf("%w: the manifest of %s has format %d, this binary reads %d", ErrNewerFormat, id, m.Format, manifestFormat)
	case m.Compression != compressionZstd, m.Encryption != nil && m.Encryption.Method != methodAge:
		return nil, fmt.Errorf("%w: %s has a compression or encryption that this binary does not support", ErrNewerFormat, id)
	case m.ClusterID != clusterID:
		return nil, fmt.Errorf("%w: the manifest of %s belongs to %s but is in the directory of %s", ErrForeign, id, m.ClusterID, clusterID)
	case m.Format < 1, m.ID != id, m.Object != objectName(id, m.Encryption != nil), m.Bytes <= 0, !isHash(m.SHA256, 32), !isHash(m.StateChecksum, 16):
		return nil, fmt.Errorf("%w: the manifest of %s is incomplete", ErrDamaged, id)
	}
	return &m, nil
}

func isHash(text string, bytes int) bool {
	raw, err := hex.DecodeString(text)
	return err == nil && len(raw) == bytes
}
