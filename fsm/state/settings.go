package state

import "encoding/binary"

// SettingsKey returns the key of a version of the cluster settings.
func SettingsKey(version uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{byte(SpaceSettings)}, ^version)
}

// SettingsVersions returns the newest versions of the cluster settings, the newest first.
func (v *View) SettingsVersions(limit int) (versions []*SettingsVersion, _ error) {
	for e, err := range All[SettingsVersion](v, SpaceRange(SpaceSettings)) {
		if err != nil {
			return nil, err
		}
		if versions = append(versions, e.Record); len(versions) == limit {
			break
		}
	}
	return versions, nil
}
