package rest

import (
	"fmt"

	"github.com/floeberg/floeberg/internal/ledger"
)

// refuseClickHouseDrop refuses the drops of ClickHouse 26.12 and later. At the end of a temporary session, as in chdb, that version
// drops every table of the warehouse. Its requests are the same as those of DROP TABLE.
func refuseClickHouseDrop(userAgent string) error {
	var year, month int
	_, err := fmt.Sscanf(userAgent, "ClickHouse/%d.%d", &year, &month)
	isAffected := err == nil && (year > 26 || year == 26 && month >= 12)
	if !isAffected {
		return nil
	}
	return ledger.Refuse(ledger.KindInvalid, "ClickHouse 26.12 and later may not drop tables, because the end of a temporary session would drop them all: "+
		"use floeberg table drop, or another engine")
}
