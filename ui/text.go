package ui

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
)

const none = "–"

func numberOf(n *uint64) string {
	if n == nil {
		return none
	}
	return strconv.FormatUint(*n, 10)
}

// grouped returns a number with its digits in groups of three.
func grouped(n uint64) string {
	text := strconv.FormatUint(n, 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// shortened truncates a text of more than 64 characters at a space. It cuts within a word only if the first word is too long.
func shortened(text string) string {
	runes := []rune(text)
	if len(runes) <= 64 {
		return text
	}
	first := string(runes[:63])
	if space := strings.LastIndexByte(first, ' '); space > 0 {
		first = first[:space+1]
	}
	return first + "…"
}

// groupsInHeader returns the names of a user's groups, or their number if the names need too much room.
func groupsInHeader(groups []string) string {
	if names := strings.Join(groups, ", "); len(groups) < 2 || len(names) <= 32 {
		return names
	}
	return fmt.Sprint(len(groups), " groups")
}

func bytesOf(n *uint64) string {
	if n == nil {
		return none
	}
	return asBytes.text(float64(*n))
}

func ageOf(seconds *float64) string {
	if seconds == nil {
		return "none"
	}
	age := time.Duration(*seconds * float64(time.Second))
	switch {
	case age < time.Minute:
		return "just now"
	case age < time.Hour:
		return fmt.Sprintf("%d min ago", int(age.Minutes()))
	case age < 48*time.Hour:
		return fmt.Sprintf("%d h ago", int(age.Hours()))
	}
	return fmt.Sprintf("%d days ago", int(age.Hours()/24))
}

func yesNo(is bool) string {
	if is {
		return "yes"
	}
	return "no"
}

func timeOf(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }

func timeOr(t *time.Time, otherwise string) string {
	if t == nil {
		return otherwise
	}
	return timeOf(*t)
}

// messageOf returns an error in the API's own words.
func messageOf(err error) string {
	var refusal *client.Error
	if errors.As(err, &refusal) {
		return refusal.Message
	}
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		return errTooLarge.Error()
	}
	return err.Error()
}

// problem returns the page for an error.
func problem(r *request, err error) templ.Component {
	title, id := "This did not work", ""
	var refusal *client.Error
	if errors.As(err, &refusal) {
		id = refusal.RequestID
	}
	switch statusOf(err) {
	case http.StatusForbidden:
		title = "Permission denied"
	case http.StatusNotAcceptable:
		title = "This cluster is not set up for it"
	case http.StatusNotFound:
		title = "Not found"
	}
	lacksPermission := refusal != nil && viewedAs(r.Request) == nil && (refusal.Status == http.StatusForbidden || refusal.Status == http.StatusNotFound)
	return problemPage(r, title, messageOf(err), id, lacksPermission, r.wayBackAfter(err))
}

// titleOf returns the last level of a place's name. If the place is a warehouse, titleOf returns the warehouse's name.
func titleOf(at place) string {
	if len(at.name) == 0 {
		return at.warehouse
	}
	return at.name[len(at.name)-1]
}

func orNone(text string) string { return orElse(text, none) }

func orElse(text, otherwise string) string { return cmp.Or(text, otherwise) }
