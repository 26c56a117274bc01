package state

import (
	"cmp"
	"strings"
)

// The suffixes of dbt's names for a table that it builds, and for one that it has replaced and is about to drop.
const (
	DbtBuildSuffix  = "__dbt_tmp"
	DbtBackupSuffix = "__dbt_backup"
)

// DbtModel returns the name for which one of dbt's temporary names stands, or "" for any other name.
func DbtModel(name string) string {
	for _, suffix := range []string{DbtBuildSuffix, DbtBackupSuffix} {
		if model, ok := strings.CutSuffix(name, suffix); ok {
			return model
		}
	}
	return ""
}

// LastingName returns the model of one of dbt's temporary names, and any other name unchanged.
func LastingName(name string) string { return cmp.Or(DbtModel(name), name) }
