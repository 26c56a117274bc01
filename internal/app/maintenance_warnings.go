package app

import (
	"context"
	"maps"
	"slices"
)

// maintenanceWarnings returns the messages of maintenance's health checks.
func (a *services) maintenanceWarnings(ctx context.Context) (warnings []string) {
	checks := a.schedule.Checks()
	for _, name := range slices.Sorted(maps.Keys(checks)) {
		problems, _ := checks[name](ctx) // The status reports an unreadable state by itself.
		for _, p := range problems {
			warnings = append(warnings, p.Message)
		}
	}
	return warnings
}
