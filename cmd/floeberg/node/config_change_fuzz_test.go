package node

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// FuzzAssignments checks that parseAssignments returns a value unchanged. It also checks that the error for a mistyped argument does not
// reveal the value.
func FuzzAssignments(f *testing.F) {
	for _, text := range []string{"", "@a", "a b,c", "=="} {
		f.Add(text)
	}
	const name = "azure-account-key"
	f.Fuzz(func(t *testing.T, text string) {
		value := text + "Hunter2" + text
		typed := value
		if strings.HasPrefix(value, "@") {
			typed = "@" + value // A single @ would name a file.
		}
		got, err := parseAssignments(&cobra.Command{}, []string{name + "=" + typed})
		if err != nil || got[name] != value {
			t.Fatalf("got %q, %v, want %q", got, err, value)
		}
		for _, args := range [][]string{
			{name, typed},
			{"unknown=" + typed},
			{name + "=" + typed, name + "=" + typed},
			{name + "=", "Hunter2" + text},
			{name + ":Hunter2" + text},
		} {
			_, err := parseAssignments(&cobra.Command{}, args)
			if err == nil || strings.Contains(err.Error(), "Hunter2") {
				t.Errorf("%q: %v", args, err)
			}
		}
	})
}
