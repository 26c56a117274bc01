package search

import (
	"strings"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// plainLetters replaces the letters that Unicode does not split into a base letter and an accent.
var plainLetters = strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ð", "d", "ħ", "h", "ı", "i", "æ", "ae", "œ", "oe")

// fold makes texts comparable without case and accents. It also removes double quotes and backticks, so that a name is found as the
// command line prints it, and as SQL quotes it.
func fold(text string) string {
	text = strings.ReplaceAll(strings.ReplaceAll(text, `"`, ""), "`", "")
	if isASCII(text) {
		return strings.ToLower(text)
	}
	text = strings.Map(func(r rune) rune {
		// These are the accents of Latin, Greek and Cyrillic. The marks of other scripts are often vowels.
		if r >= 0x300 && r <= 0x36F {
			return -1
		}
		return r
	}, cases.Fold().String(norm.NFKD.String(text)))
	return norm.NFC.String(plainLetters.Replace(text))
}

func isASCII(text string) bool {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
