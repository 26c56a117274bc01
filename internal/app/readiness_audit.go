package app

import (
	"time"

	"github.com/floeberg/floeberg/ops/audit"
)

// auditFailsFor is how long the audit log must have failed before the node leaves the rotation. The log retries meanwhile.
const auditFailsFor = time.Second

// auditChecker reports to the rotation whether this node can record changes. The whole audit log is one dependency with an empty name, because
// nodes may have different destinations.
type auditChecker struct{ log *audit.Log }

// Unreachable implements rotation.Checker.
func (c auditChecker) Unreachable() map[string]string {
	blockers := c.log.LastingBlockers(auditFailsFor)
	if len(blockers) == 0 {
		return nil
	}
	return map[string]string{"": blockers[0].Error()}
}

// CheckedSince implements rotation.Checker.
func (c auditChecker) CheckedSince(_ string, since time.Time) bool { return c.log.CheckedSince(since) }

// alarmOnAuditFailure extends an observer, so that it wakes the rotation after each failed write and each refused change. A hanging
// destination shows only as refused changes.
func (a *App) alarmOnAuditFailure(inner audit.Observer) audit.Observer {
	raise := func() {
		// Services that are still starting miss this alarm, but the log's next retry raises another.
		if s := a.current.Load(); s != nil {
			s.alarm.Raise()
		}
	}
	out := inner
	out.Wrote = func(sink string, took time.Duration, err error) {
		inner.Wrote(sink, took, err)
		if err != nil {
			raise()
		}
	}
	out.Refused = func() {
		inner.Refused()
		raise()
	}
	return out
}
