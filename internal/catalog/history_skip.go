package catalog

import "google.golang.org/protobuf/encoding/protowire"

// skippedEvents saves a scan of the timeline from decoding events of objects that it has already rejected. Most events are
// further commits to a few busy tables. Nil skips nothing.
type skippedEvents map[string]bool

// add skips the later events with the kind, verb, name and id of a change. Call it only while the scan is at that change.
func (s skippedEvents) add(c *Change) { s[string(eventHead(c.encoded))] = true }

func (s skippedEvents) has(event []byte) bool { return len(s) > 0 && s[string(eventHead(event))] }

// eventHead returns an encoded state.Event up to the last of the fields kind, warehouse, namespace, name and id.
func eventHead(event []byte) (head []byte) {
	const idField = 5
	for end := 0; end < len(event); {
		field, _, size := protowire.ConsumeField(event[end:])
		if size < 0 {
			return event
		}
		if end += size; field <= idField {
			head = event[:end]
		}
	}
	return head
}
