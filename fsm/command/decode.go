// Package command defines the entries of the replicated log and their encoding.
package command

import (
	"fmt"

	"google.golang.org/protobuf/proto"
)

// Decode decodes an entry; newest is the newest command version that the caller supports.
// Any unknown version, kind or field at any depth results in ErrUnknownCommand, because a
// node that ignored it would diverge from the others.
func Decode(data []byte, newest uint32) (*Entry, error) {
	if len(data) == 0 {
		return nil, fmt.Errorf("%w: no bytes", ErrMalformed)
	}
	switch version := uint32(data[0]); {
	case version < FirstVersion:
		return nil, fmt.Errorf("%w: version %d", ErrMalformed, version)
	case version > newest:
		return nil, newerVersion(version, newest)
	}
	entry := &Entry{}
	if err := proto.Unmarshal(data[1:], entry); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if err := checkKnown(entry); err != nil {
		return nil, err
	}
	for _, c := range entry.GetCommands() {
		if v := c.GetRaiseVersion().GetVersion(); v > newest {
			return nil, newerVersion(v, newest)
		}
	}
	return entry, nil
}

func newerVersion(version, newest uint32) error {
	return fmt.Errorf("%w: the cluster uses command version %d, this binary supports versions up to %d: run a newer one",
		ErrUnknownCommand, version, newest)
}

// checkKnown returns ErrUnknownCommand if an entry has kinds or fields that this binary does not know.
func checkKnown(entry *Entry) error {
	if err := checkFields(entry); err != nil {
		return err
	}
	for i, c := range entry.GetCommands() {
		if err := c.checkKind(); err != nil {
			return fmt.Errorf("%w: command %d: %w", ErrUnknownCommand, i, err)
		}
	}
	return nil
}

// checkFields returns an error if any message of an entry has unknown fields. It visits each nested message explicitly,
// because walking the fields by reflection would cost more than the decoding.
func checkFields(entry *Entry) error {
	unknown := unknownBytes(entry)
	for _, c := range entry.GetCommands() {
		unknown += unknownBytes(c)
		switch kind := c.GetKind().(type) {
		case *Command_OpenTerm:
			unknown += unknownBytes(kind.OpenTerm)
		case *Command_RaiseVersion:
			unknown += unknownBytes(kind.RaiseVersion)
		case *Command_Transaction:
			unknown += kind.Transaction.unknownBytes()
		}
	}
	if unknown > 0 {
		return fmt.Errorf("%w: unknown fields", ErrUnknownCommand)
	}
	return nil
}

func unknownBytes(m proto.Message) int { return len(m.ProtoReflect().GetUnknown()) }

func (t *Transaction) unknownBytes() int {
	unknown := unknownBytes(t)
	for _, p := range t.GetPreconditions() {
		unknown += unknownBytes(p)
		switch kind := p.GetKind().(type) {
		case *Precondition_AtRevision:
			unknown += unknownBytes(kind.AtRevision)
		case *Precondition_RangeEmpty:
			unknown += unknownBytes(kind.RangeEmpty)
		}
	}
	for _, w := range t.GetWrites() {
		unknown += unknownBytes(w)
		switch kind := w.GetKind().(type) {
		case *Write_Put:
			unknown += unknownBytes(kind.Put)
		case *Write_DeleteRange:
			unknown += unknownBytes(kind.DeleteRange)
		}
	}
	for _, e := range t.GetEvents() {
		unknown += unknownBytes(e)
	}
	if r := t.GetRestore(); r != nil {
		unknown += unknownBytes(r) + unknownBytes(r.GetStream())
	}
	if s := t.GetShorten(); s != nil {
		unknown += unknownBytes(s)
	}
	if s := t.GetSetTime(); s != nil {
		unknown += unknownBytes(s)
	}
	return unknown
}

// checkKind returns an error if the command, a precondition or a write has a nil kind. Protobuf decodes an unknown kind
// as nil.
func (c *Command) checkKind() error {
	switch kind := c.GetKind().(type) {
	case *Command_OpenTerm:
		return nil
	case *Command_RaiseVersion:
		return nil
	case *Command_Transaction:
		return kind.Transaction.checkKinds()
	default:
		return errNoKind
	}
}

func (t *Transaction) checkKinds() error {
	for i, p := range t.GetPreconditions() {
		if p.GetKind() == nil {
			return fmt.Errorf("precondition %d: %w", i, errNoKind)
		}
	}
	for i, w := range t.GetWrites() {
		if w.GetKind() == nil {
			return fmt.Errorf("write %d: %w", i, errNoKind)
		}
	}
	return nil
}
