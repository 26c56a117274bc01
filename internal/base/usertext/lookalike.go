package usertext

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// lookalikes are characters that word processors, chats and web pages put in place of ASCII.
var lookalikes = []struct{ characters, name, plain, fix string }{
	{"\u00a0\u2007\u202f", "a no-break space", " ", "type a plain space, or remove it"},
	{"\u2002\u2003\u2009\u3000", "a typographic space", " ", "type a plain space, or remove it"},
	{"\u00ad\u200b\u200e\u200f\u2060\ufeff", "an invisible character", "", "remove it"},
	{"“”„", "a curly quote", `"`, `type a straight quote (")`},
	{"‘’‚", "a curly quote", "'", "type a straight quote (')"},
	{"\u2010\u2011–—−", "a typographic dash", "-", "type a hyphen (-)"},
}

// Lookalike searches text for a character that looks like ASCII but is not. It returns an error that names the first such character,
// or nil. The caller should put the name of the input before the error's message. The message does not quote the text, which may be a
// secret.
func Lookalike(text string) error {
	for _, r := range text {
		for _, l := range lookalikes {
			if strings.ContainsRune(l.characters, r) {
				return lookalikeError{character: r, name: l.name, fix: l.fix}
			}
		}
	}
	return nil
}

// lookalikeError is comparable, so errors.Is matches two errors about the same character.
type lookalikeError struct {
	character rune
	name, fix string
}

func (e lookalikeError) Error() string {
	return fmt.Sprintf("has %s (%U): %s", e.name, e.character, e.fix)
}

// LookalikeAtEnds returns an error if the first or last character of text only looks like ASCII. It suits names and
// passwords, which may legitimately contain such characters in the middle.
func LookalikeAtEnds(text string) error {
	first, _ := utf8.DecodeRuneInString(text)
	last, _ := utf8.DecodeLastRuneInString(text)
	return Lookalike(string([]rune{first, last}))
}

// Plain returns a text with ASCII in place of the characters that Lookalike finds.
func Plain(text string) string {
	for _, l := range lookalikes {
		for _, r := range l.characters {
			text = strings.ReplaceAll(text, string(r), l.plain)
		}
	}
	return text
}
