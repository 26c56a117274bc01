package backup

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/ops/backup/record"
)

// manifestFormat is increased when older binaries could no longer restore from a manifest.
const manifestFormat = 1

// The types that clients share are declared in package record.
//
//nolint:revive // aliases; record documents each type
type (
	Manifest        = record.Manifest
	Member          = record.Member
	Encryption      = record.Encryption
	Operation       = record.Operation
	Kind            = record.Kind
	OperationStatus = record.OperationStatus
	Phase           = record.Phase
)

// The names that manifests use for the compression and encryption methods.
const (
	compressionZstd = "zstd"
	methodAge       = "age"
)

// copyHeader copies the fields of a snapshot's header into the manifest m.
func copyHeader(m *Manifest, h fsm.Header) {
	m.ClusterID, m.Index, m.Term, m.Revision = h.ClusterID, h.Index, h.Term, h.Revision
	m.Time = time.UnixMilli(int64(h.TimeMs)).UTC()
	m.StateChecksum = hex.EncodeToString(h.Checksum[:])
}

// checkHeader compares a snapshot's header with the manifest.
func checkHeader(m *Manifest, h fsm.Header) error {
	var actual Manifest
	copyHeader(&actual, h)
	if actual.ClusterID != m.ClusterID {
		return fmt.Errorf("%w: it belongs to %s, its manifest to %s", ErrForeign, actual.ClusterID, m.ClusterID)
	}
	if actual.Index != m.Index || actual.Term != m.Term || actual.Revision != m.Revision || !actual.Time.Equal(m.Time) || actual.StateChecksum != m.StateChecksum {
		return fmt.Errorf("%w: it has index %d and checksum %s, its manifest says index %d and checksum %s",
			ErrDamaged, actual.Index, actual.StateChecksum, m.Index, m.StateChecksum)
	}
	return nil
}

func encodeManifest(m *Manifest) ([]byte, error) {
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
