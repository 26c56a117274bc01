//go:build !linux

package raftstore

func (s *Store) readAhead(bool) {}
