package audit

import (
	"errors"
	"io"
	"os"
)

// stream is standard output or another open stream.
type stream struct {
	name string
	to   io.Writer
	// owed holds the unwritten remainder after a partial write. The written part can't be taken back, so the remainder must be written next.
	owed []byte
}

// NewStream returns a sink that writes to an open stream.
func NewStream(name string, to io.Writer) Sink { return &stream{name: name, to: to} }

// Name implements Sink.
func (s *stream) Name() string { return s.name }

// Write implements Sink.
func (s *stream) Write(lines []byte) error {
	if s.owed == nil {
		s.owed = lines
	}
	for len(s.owed) > 0 {
		n, err := s.to.Write(s.owed)
		s.owed = s.owed[n:]
		if err != nil {
			return err
		}
	}
	s.owed = nil
	return nil
}

// Sync implements Sink. It syncs the output if that is a file.
func (s *stream) Sync() error {
	if f, ok := s.to.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return f.Sync()
		}
	}
	return nil
}

// Reopen implements Sink. It does nothing, because the stream was opened elsewhere.
func (s *stream) Reopen() error { return nil }

// Close implements Sink.
func (s *stream) Close() error {
	if len(s.owed) > 0 {
		return errors.New("the last line was written only in part")
	}
	return nil
}
