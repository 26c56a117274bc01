package state

import (
	"cmp"
	"strings"
)

// dbt adds these suffixes to the names of temporary tables. DbtBuildSuffix marks a table that is being built.
// DbtBackupSuffix marks a replaced table that is about to be dropped.
const (
	DbtBuildSuffix  = "__dbt_tmp"
	DbtBackupSuffix = "__dbt_backup"
)

// DbtModel returns the model's name if name is a temporary dbt name, such as "orders" for "orders__dbt_tmp". Otherwise it returns "".
func DbtModel(name string) string {
	for _, suffix := range []string{DbtBuildSuffix, DbtBackupSuffix} {
		if model, ok := strings.CutSuffix(name, suffix); ok {
			return model
		}
	}
	return ""
}

// LastingName removes dbt's temporary suffix from a name. It returns any other name unchanged.
func LastingName(name string) string { return cmp.Or(DbtModel(name), name) }
