package audit

import "github.com/floeberg/floeberg/internal/base/disk"

// watched returns a function that runs calls to a sink. If the sink is a File and OnFailure is Refuse, the function lets Options.Disk monitor
// each call, because changes then wait for the disk.
func (o *Options) watched(sink Sink) func(do func() error) error {
	if _, isFile := sink.(*File); !isFile || o.Disk == nil || o.OnFailure != Refuse {
		return func(do func() error) error { return do() }
	}
	return func(do func() error) error { return o.Disk.Do(disk.Access{Part: disk.AuditLog}, do) }
}
