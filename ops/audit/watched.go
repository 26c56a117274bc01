package audit

import "github.com/floeberg/floeberg/internal/base/disk"

// watched returns a function that runs calls to a sink. If the sink is a File for which changes wait, the function lets Options.Disk
// monitor each call.
func (o *Options) watched(sink Sink) func(do func() error) error {
	if !isFile(sink) || o.Disk == nil || !o.requires(sink) {
		return func(do func() error) error { return do() }
	}
	return func(do func() error) error { return o.Disk.Do(disk.Access{Part: disk.AuditLog}, do) }
}
