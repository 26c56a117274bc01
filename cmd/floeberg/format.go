package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func sizeText(bytes int64) string {
	value, unit := float64(bytes), 0
	for ; value >= 1000 && unit < 4; unit++ {
		value /= 1000
	}
	if unit == 0 {
		return fmt.Sprintf("%d B", bytes)
	}
	return fmt.Sprintf("%.1f %cB", value, " kMGT"[unit])
}

// counted returns a number with a noun that has a regular plural.
func counted[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

func yes(is bool) string {
	if is {
		return "yes"
	}
	return ""
}

// taskSubject returns the name of the task's table.
func taskSubject(t *management.Task) string {
	if t.Name == "" {
		return strings.TrimPrefix(client.Name(t.Namespace).String()+".*", ".")
	}
	return client.Name(append(append([]string{}, t.Namespace...), t.Name)).String()
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// timeOr formats a time; without one it returns the other text.
func timeOr(t *time.Time, other string) string {
	if t == nil {
		return other
	}
	return timeText(*t)
}

// numberText formats a number; nil is "-".
func numberText(n *uint64) string {
	if n == nil {
		return "-"
	}
	return strconv.FormatUint(*n, 10)
}

// text returns the string, or "" for nil.
func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func orDash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

// scopeText returns the warehouse that a policy belongs to, or a word for the cluster.
func scopeText(warehouse *string) string {
	if warehouse == nil {
		return "(the cluster)"
	}
	return *warehouse
}
