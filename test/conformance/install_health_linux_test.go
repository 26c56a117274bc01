//go:build engines

package conformance_test

import (
	"encoding/json"
	"fmt"

	"github.com/floeberg/floeberg/api/management"
)

// awaitNoAlarm waits until the cluster status has no problem that would raise an alert. A single check is not enough, because a busy test
// machine may really have a slow disk for a while.
func (s *installation) awaitNoAlarm() {
	s.t.Helper()
	s.poll("a status without an alarm", func() error {
		printed, err := s.try("floeberg cluster status --output json")
		if err != nil {
			return err
		}
		var status management.ClusterStatus
		if err := json.Unmarshal([]byte(printed), &status); err != nil {
			return err
		}
		for _, p := range status.Problems {
			if p.Severity != management.SeverityInfo && p.Code != "disk-slow" {
				return fmt.Errorf("%s: %s", p.Code, p.Message)
			}
		}
		return nil
	})
}
