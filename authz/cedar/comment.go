package cedar

import (
	"regexp"
	"strings"
)

// falseLineBreak matches a comment that goes on after a character that editors show as a line break. Cedar ends no comment there.
var falseLineBreak = regexp.MustCompile(`//.*[\v\f\x{85}\x{2028}\x{2029}].*\w`)

// checkComments refuses a text in which a part of a comment looks like a policy or a condition.
func checkComments(text string) error {
	text = Normalize(text)
	at := falseLineBreak.FindStringIndex(text)
	if at == nil {
		return nil
	}
	return PolicyErrors{{
		Line:    strings.Count(text[:at[0]], "\n") + 1,
		Message: "this comment has an unusual line break, such as U+2028, which does not end it: replace that with an ordinary line break",
	}}
}
