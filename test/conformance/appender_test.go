//go:build engines

package conformance_test

import "testing"

// appender is an engine with a table of one text column.
type appender interface {
	appendRow(row string) error
	readRows(t *testing.T) []string
}

// pythonAppender is a process of install/writer.py.
type pythonAppender struct{ process *coprocess }

func (p pythonAppender) appendRow(row string) error {
	_, err := p.process.try(row)
	return err
}

func (p pythonAppender) readRows(t *testing.T) []string {
	t.Helper()
	return p.process.ask(t, nil)
}
