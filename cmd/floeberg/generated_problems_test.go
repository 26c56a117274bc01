package main

import (
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/internal/base/health"
)

// problemsIntro uses ´ in place of the backtick, which a raw string can't contain.
const problemsIntro = `# Health problems

´floeberg cluster status´, the console and the metric ´floeberg_health_problems{code,severity}´ show the same problems, the worst first.

| severity | meaning | alert |
| --- | --- | --- |
| critical | requests fail, or data is at risk | ´FloebergCriticalProblem´ after 2 minutes |
| warning | act during working hours | ´FloebergProblem´ after 15 minutes |
| info | an intended or temporary state | none |

Both [alerts](metrics.md#alerts) have the label ´code´. To accept a problem, silence its code in Alertmanager. They skip a problem while its own alert is pending or firing.

A node is shown as ´degraded´ while it has a critical problem or has left the rotation. It still votes, so its ´health´ in JSON and the exit code don't change.

## Codes

Each code links to its runbook.

| code | severity | meaning | own alert |
| --- | --- | --- | --- |
`

func problemsPage() string {
	var page strings.Builder
	page.WriteString(strings.ReplaceAll(problemsIntro, "´", "`"))
	for _, kind := range health.Kinds() {
		alert := ""
		if kind.Alert != "" {
			alert = "`" + kind.Alert + "`"
		}
		fmt.Fprintf(&page, "| [`%s`](%s) | %s | %s | %s |\n", kind.Code, kind.Runbook, kind.Severity, kind.Summary, alert)
	}
	return page.String()
}
