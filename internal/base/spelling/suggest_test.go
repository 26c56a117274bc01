package spelling_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/base/spelling"
)

func TestSuggest(t *testing.T) {
	t.Parallel()
	known := []string{"DropView", "DropTable", "CreateTable", "deny"}
	for word, want := range map[string]string{
		"droptable":  `; did you mean "DropTable"?`,
		"DorpTabel":  `; did you mean "DropTable"?`,
		"drop_table": `; did you mean "DropTable"?`,
		"drop":       `; did you mean "DropTable" or "DropView"?`,
		"denied":     `; did you mean "deny"?`,
		"maybe":      "",
		"":           "",
	} {
		if got := spelling.Suggest(word, known); got != want {
			t.Errorf("%q: %q, want %q", word, got, want)
		}
	}
}
