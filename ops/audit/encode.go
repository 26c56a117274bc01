package audit

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"time"
	"unicode"
	"unicode/utf8"
)

// Size limits for the untrusted strings, lists and contexts in a record. A record has few such fields, so these limits also bound
// the size of a record.
const (
	maxText    = 512
	maxList    = 16 << 10
	maxContext = 4 << 10
)

// The suffixes that show that a text or a list was truncated.
const (
	textCut = "…"
	listCut = "… "
)

// MaxLine limits the length of a line, in bytes. No valid line reaches this limit, even if every character in its texts and lists needs
// escaping.
const MaxLine = 256 << 10

// appendRecord writes a record as a JSON object without its opening brace, so that a chain can put its own fields before the record's fields.
func appendRecord(out []byte, r *Record) []byte {
	out = append(out, `"time":"`...)
	out = r.Time.UTC().AppendFormat(out, time.RFC3339Nano)
	out = append(out, '"')
	out = appendField(out, "node", r.Node)
	out = appendField(out, "event", string(r.Event))
	out = appendField(out, "request_id", r.RequestID)
	out = appendField(out, "principal", r.Principal)
	out = appendField(out, "principal_name", r.PrincipalName)
	out = appendField(out, "verified_name", r.VerifiedName)
	out = appendField(out, "principal_type", r.PrincipalType)
	out = appendField(out, "tenant", r.Tenant)
	out = appendList(out, "groups", r.Groups)
	out = appendField(out, "key_id", r.KeyID)
	out = appendField(out, "source", r.Source)
	out = appendField(out, "operation", r.Operation)
	out = appendField(out, "mode", string(r.Mode))
	out = appendResource(out, "object", r.Object)
	out = appendResource(out, "to", r.To)
	out = appendField(out, "action", r.Action)
	out = appendResource(out, "resource", r.Resource)
	out = appendField(out, "decision", string(r.Decision))
	out = appendField(out, "reason", r.Reason)
	out = appendList(out, "policies", r.Policies)
	out = appendField(out, "policy_version", r.PolicyVersion)
	out = appendList(out, "restrictions", r.Restrictions)
	if context, ok := compactContext(r.Context); ok {
		out = append(append(out, `,"context":`...), context...)
	}
	out = appendNumber(out, "status", uint64(max(r.Status, 0)))
	out = appendField(out, "error", r.Error)
	out = appendNumber(out, "index", r.Index)
	out = appendNumber(out, "count", r.Count)
	return append(out, '}')
}

func appendResource(out []byte, name string, r *Resource) []byte {
	if r == nil {
		return out
	}
	out = append(append(append(out, `,"`...), name...), `":{"kind":`...)
	out = appendText(out, r.Kind)
	out = appendField(out, "warehouse", r.Warehouse)
	out = appendList(out, "namespace", r.Namespace)
	out = appendField(out, "name", r.Name)
	out = appendField(out, "id", r.ID)
	out = appendList(out, "groups", r.Groups)
	out = appendField(out, "rule", r.Rule)
	return append(out, '}')
}

func appendField(out []byte, name, value string) []byte {
	if value == "" {
		return out
	}
	out = append(append(append(out, `,"`...), name...), `":`...)
	return appendText(out, value)
}

func appendNumber(out []byte, name string, value uint64) []byte {
	if value == 0 {
		return out
	}
	out = append(append(append(out, `,"`...), name...), `":`...)
	return strconv.AppendUint(out, value, 10)
}

func appendList(out []byte, name string, values []string) []byte {
	if len(values) == 0 {
		return out
	}
	out = append(append(append(out, `,"`...), name...), `":[`...)
	begin := len(out)
	for i, value := range values {
		if i > 0 {
			out = append(out, ',')
		}
		if len(out)-begin > maxList {
			out = appendText(out, listCut+strconv.Itoa(len(values)-i)+" more")
			break
		}
		out = appendText(out, value)
	}
	return append(out, ']')
}

// appendText writes a string that stays on its line and can't deceive a reader: it escapes everything unprintable,
// such as line breaks, terminal codes, and marks that reverse or hide text. It cuts long strings.
func appendText(out []byte, s string) []byte {
	cut := len(s) > maxText
	if cut {
		end := maxText
		for end > maxText-utf8.UTFMax && !utf8.RuneStart(s[end]) {
			end--
		}
		s = s[:end]
	}
	out = append(out, '"')
	for s != "" {
		plain := 0
		for plain < len(s) && isPlain(s[plain]) {
			plain++
		}
		out = append(out, s[:plain]...)
		if s = s[plain:]; s != "" {
			r, size := utf8.DecodeRuneInString(s)
			out = appendRune(out, s[:size], r)
			s = s[size:]
		}
	}
	if cut {
		out = append(out, textCut...)
	}
	return append(out, '"')
}

// isPlain reports whether a byte is a character that needs no escape.
func isPlain(c byte) bool { return c >= ' ' && c <= '~' && c != '"' && c != '\\' }

func appendRune(out []byte, raw string, r rune) []byte {
	switch {
	case r == '"' || r == '\\':
		return append(out, '\\', byte(r))
	case r == utf8.RuneError && len(raw) == 1, !unicode.IsPrint(r) && r < 0x10000:
		return appendEscape(out, r)
	case !unicode.IsPrint(r):
		r -= 0x10000
		return appendEscape(appendEscape(out, 0xD800+r>>10), 0xDC00+r&0x3FF)
	}
	return append(out, raw...)
}

func appendEscape(out []byte, r rune) []byte {
	const digits = "0123456789abcdef"
	return append(out, '\\', 'u', digits[r>>12&15], digits[r>>8&15], digits[r>>4&15], digits[r&15])
}

// compactContext encodes a record's context for a line. ok is false if the record has no context. A long or invalid context is
// replaced by {"omitted":true}, because a truncated context could have a different meaning.
func compactContext(context json.RawMessage) (line []byte, ok bool) {
	if len(context) == 0 {
		return nil, false
	}
	if isCompact(context) {
		return context, true
	}
	var value map[string]any
	in := json.NewDecoder(bytes.NewReader(context))
	in.UseNumber()
	if len(context) > maxContext || in.Decode(&value) != nil {
		return []byte(`{"omitted":true}`), true
	}
	return appendValue(nil, value, 0), true
}

// isCompact reports whether a context can be copied into a line unchanged. The context must be a short object, with nothing to
// escape or truncate.
func isCompact(context json.RawMessage) bool {
	special := func(c byte) bool { return !isPlain(c) && c != '"' }
	return len(context) <= maxText && context[0] == '{' && !slices.ContainsFunc(context, special) && json.Valid(context)
}
