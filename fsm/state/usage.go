package state

// UnownedFilesKey returns the key of a warehouse's UnownedFiles.
func UnownedFilesKey(warehouse string) []byte { return KeyIn(SpaceRange(SpaceUnownedFiles), warehouse) }

// UnownedFiles returns the record of a warehouse, which is empty if there is none.
func (v *View) UnownedFiles(warehouse string) (*UnownedFiles, error) {
	rec := &UnownedFiles{}
	_, _, err := load(v, UnownedFilesKey(warehouse), rec)
	return rec, err
}

// ViewsIn returns the range of all views of a warehouse.
func ViewsIn(warehouse string) KeyRange {
	return prefixRange(appendName([]byte{byte(SpaceView)}, warehouse))
}
