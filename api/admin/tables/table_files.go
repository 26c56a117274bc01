package tables

import (
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/maintenance"
)

func fileCheckOf(report *maintenance.FileReport) *management.FileCheck {
	out := &management.FileCheck{Damaged: []management.DamagedFile{}, More: report.More, Refs: report.Refs, Intact: (*management.IntactState)(report.Intact), Warnings: report.Warnings}
	out.Misplaced = (*management.MisplacedRows)(report.Misplaced)
	for _, d := range report.Defects {
		out.Damaged = append(out.Damaged, management.DamagedFile(d))
	}
	return out
}
