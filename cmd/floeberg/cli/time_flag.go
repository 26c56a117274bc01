package cli

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/internal/base/timetext"
)

// TimeForms lists the accepted formats, for the usage text of each TimeFlag.
const TimeForms = "2026-01-31T12:00Z, 2026-01-31 (00:00 UTC), or an age such as 2d"

// DurationFlag adds a flag for a duration. The flag also accepts days as a unit, as in 2d. The caller checks the range.
func DurationFlag(flags *pflag.FlagSet, name string, value time.Duration, usage string) *time.Duration {
	f := flags.VarPF((*durationValue)(&value), name, "", usage)
	if value == 0 {
		f.DefValue = ""
	}
	return &value
}

type durationValue time.Duration

// String implements pflag.Value.
func (v *durationValue) String() string { return timetext.FormatDuration(time.Duration(*v)) }

// Set implements pflag.Value.
func (v *durationValue) Set(text string) error {
	d, err := timetext.ParseDuration(text)
	*v = durationValue(d)
	return err
}

// Type implements pflag.Value.
func (*durationValue) Type() string { return "duration" }

// ExpiresFlag adds --expires, which takes either a duration or an expiry time. The result is always a duration.
func ExpiresFlag(flags *pflag.FlagSet, usage string) *time.Duration {
	v := &lifetimeValue{}
	flags.VarPF(v, "expires", "", usage).DefValue = ""
	return (*time.Duration)(&v.durationValue)
}

type lifetimeValue struct{ durationValue }

// Set implements pflag.Value.
func (v *lifetimeValue) Set(text string) error {
	if v.durationValue.Set(text) == nil {
		return nil
	}
	now := time.Now().Truncate(time.Second)
	end, err := timetext.ParsePointInTime(text, now)
	switch {
	case err != nil:
		return fmt.Errorf("expected a duration such as 90d, a date such as 2030-01-31, or a time such as 2030-01-31T12:00Z, not %q", text)
	case !end.After(now):
		return fmt.Errorf("expected a time in the future, not %q", text)
	case end.After(now.AddDate(100, 0, 0)):
		return fmt.Errorf("expected a time within 100 years, not %q", text)
	}
	v.durationValue = durationValue(end.Sub(now).Truncate(time.Second))
	return nil
}

// TimeFlag adds a flag for a time, a date or an age. The result is in UTC. It is the zero time if the flag is missing or empty.
func TimeFlag(flags *pflag.FlagSet, name, usage string) *time.Time {
	v := &timeValue{}
	flags.Var(v, name, usage)
	return &v.at
}

type timeValue struct{ at time.Time }

// String implements pflag.Value.
func (v *timeValue) String() string {
	if v.at.IsZero() {
		return ""
	}
	return v.at.Format(time.RFC3339Nano)
}

// Set implements pflag.Value.
func (v *timeValue) Set(text string) (err error) {
	if text == "" {
		v.at = time.Time{}
		return nil
	}
	if v.at, err = timetext.ParsePointInTime(text, time.Now()); err == nil && v.at.IsZero() {
		return errors.New("expected a time after the year 1") // the zero time means that the flag is not set
	}
	return err
}

// Type implements pflag.Value.
func (*timeValue) Type() string { return "time" }

// PastFlag adds a flag for a point in time in the history: a time, a date, an age or a revision. The value is stored as text, so
// that the cluster converts an age such as 10m to a time with its own clock.
func PastFlag(flags *pflag.FlagSet, into *string, name, usage string) {
	flags.Var((*pastValue)(into), name, usage+": an age such as 10m, a time such as 2026-01-31T12:00Z, or a revision such as r1234")
}

type pastValue string

// String implements pflag.Value.
func (v *pastValue) String() string { return string(*v) }

// Set implements pflag.Value.
func (v *pastValue) Set(text string) error {
	*v = pastValue(text)
	if _, ok := timetext.ParseRevision(text); ok {
		return nil
	}
	if _, err := timetext.ParsePointInTime(text, time.Now()); err != nil {
		return fmt.Errorf("%w; a revision such as r1234 is possible too", err)
	}
	return nil
}

// Type implements pflag.Value.
func (*pastValue) Type() string { return "moment" }

// RevisionValue is a flag value that holds the revision of one change, such as r1234. It is 0 if the flag is not set.
type RevisionValue uint64

// String implements pflag.Value.
func (v *RevisionValue) String() string {
	if *v == 0 {
		return ""
	}
	return fmt.Sprint("r", uint64(*v))
}

// Set implements pflag.Value.
func (v *RevisionValue) Set(text string) error {
	revision, ok := timetext.ParseRevision(text)
	if !ok || revision == 0 {
		return fmt.Errorf("expected a revision such as r1234, not %q; for a time or an age, use --to", text)
	}
	*v = RevisionValue(revision)
	return nil
}

// Type implements pflag.Value.
func (*RevisionValue) Type() string { return "revision" }
