package client

const (
	// ManySnapshots is the number of snapshots from which a table's commits get slow.
	ManySnapshots = 500

	// manyFiles is the minimum number of small files, or of delete files, for a warning. A table with fewer files is fast anyway.
	manyFiles        = 50
	smallFile        = 32 << 20
	manyDeletesShare = 10 // percent of the data files
)

// HasManySmallFiles reports whether small data files are likely to slow down queries of the snapshot.
func (s *Summary) HasManySmallFiles() bool {
	return s.TotalFiles.N >= manyFiles && s.TotalSize.N > 0 && s.TotalSize.N/s.TotalFiles.N < smallFile
}

// HasManyDeleteFiles reports whether delete files are likely to slow down queries of the snapshot.
func (s *Summary) HasManyDeleteFiles() bool {
	return s.TotalDeleteFiles.N >= manyFiles && s.TotalDeleteFiles.N*100 >= s.TotalFiles.N*manyDeletesShare
}
