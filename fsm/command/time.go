package command

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/floeberg/floeberg/fsm/calendar"
)

// TimeMs returns the latest replicated time of the commands in an encoded entry, or 0 if there are
// no commands. It works for all versions, because the fields' positions never change.
func TimeMs(data []byte) (uint64, error) {
	if len(data) == 0 {
		return 0, fmt.Errorf("%w: no bytes", ErrMalformed)
	}
	const commands, offsetMs, timeMs = 1, 2, 1
	var latest uint64
	var dates calendar.Calendar
	err := eachField(data[1:], func(n protowire.Number, value uint64, command []byte) error {
		if n == offsetMs {
			dates.OffsetMs = protowire.DecodeZigZag(value)
		}
		if n != commands {
			return nil
		}
		return eachField(command, func(n protowire.Number, value uint64, _ []byte) error {
			if n == timeMs {
				latest = max(latest, value)
			}
			return nil
		})
	})
	return dates.Time(latest), err
}

// eachField calls fn for each field of a message with its number and its value: a varint
// or bytes.
func eachField(data []byte, fn func(n protowire.Number, value uint64, content []byte) error) error {
	for len(data) > 0 {
		n, kind, length := protowire.ConsumeTag(data)
		if length < 0 {
			return fmt.Errorf("%w: %w", ErrMalformed, protowire.ParseError(length))
		}
		data = data[length:]
		var value uint64
		var content []byte
		switch kind {
		case protowire.VarintType:
			value, length = protowire.ConsumeVarint(data)
		case protowire.BytesType:
			content, length = protowire.ConsumeBytes(data)
		default:
			length = protowire.ConsumeFieldValue(n, kind, data)
		}
		if length < 0 {
			return fmt.Errorf("%w: %w", ErrMalformed, protowire.ParseError(length))
		}
		data = data[length:]
		if err := fn(n, value, content); err != nil {
			return err
		}
	}
	return nil
}
