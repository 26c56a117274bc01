package cedar

import (
	"errors"
	"strings"
	"testing"
)

// Some editors show these characters as line breaks, so the forbid seems to be on a line of its own.
func TestPolicyHiddenInACommentIsRefused(t *testing.T) {
	t.Parallel()
	const permit, forbid = "permit (principal, action, resource);\n", "forbid (principal, action, resource);"
	for _, lineBreak := range []string{"\u2028", "\u2029", "\u0085", "\v", "\f"} {
		text := permit + "// keep" + lineBreak + "  " + forbid
		if _, err := Compile(text, ""); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%q: %v", lineBreak, err)
		}
		if stored, err := Load(text, ""); err != nil || stored.Len() != 1 {
			t.Errorf("%q: a stored text must load as before: %v", lineBreak, err)
		}
		if got := compile(t, permit+"// keep"+lineBreak+"\r\n"+forbid, "").Len(); got != 2 {
			t.Errorf("%q at the end of a comment: %d policies", lineBreak, got)
		}
	}
}
