// Package record has the types that describe backups. Their values are stored and sent as JSON. Clients import this package, so it depends
// only on the standard library.
package record

import (
	"strings"
	"time"
)

// Manifest describes a snapshot and its object. It contains no secrets.
type Manifest struct {
	Format int `json:"format"`
	// ID is the snapshot's name in its cluster's directory.
	ID        string `json:"id"`
	ClusterID string `json:"cluster_id"`
	Line      uint64 `json:"line,omitempty" doc:"Each revert of all machines begins a new line of backups. Missing for the first, 0."`
	// Abandoned is not stored: a listing sets it.
	Abandoned bool `json:"abandoned,omitempty" doc:"The backup is of an earlier line, and may have changes that the cluster has lost. Only a restore that names it uses it."`

	// Index and Term identify the last log entry in the snapshot. Revision is the revision of the last change.
	Index         uint64    `json:"index" doc:"The last log entry in the backup."`
	Term          uint64    `json:"term"`
	Time          time.Time `json:"time" doc:"The replicated time at that entry."`
	Revision      uint64    `json:"revision"`
	StateChecksum string    `json:"state_checksum" doc:"The checksum of every node's state at that index."`
	// Members are the nodes of the cluster at the time of the snapshot.
	Members      []Member `json:"members"`
	Predecessors []string `json:"predecessors,omitempty" doc:"The clusters from which this one was recovered, the latest first. Missing if there are none."`
	RestoredFrom string   `json:"restored_from,omitempty" doc:"The cluster whose backup was last restored into this one. Missing if there is none."`

	// Object is the name of the snapshot's object, which is in the same directory as the manifest. Bytes and SHA256 are the
	// object's size and hash as stored: compressed and possibly encrypted.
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

// Origin returns a text that names the clusters from which the snapshot's cluster was recovered or restored. The text is meant to
// follow the cluster's id. It is "" for a cluster that began empty.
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
