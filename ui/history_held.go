package ui

import (
	"net/http"
	"strconv"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// heldPage is the parameter with the page token of the held purges.
const heldPage = "held"

// holdReasons has the reasons that point to a page, by the code of the hold. The API's own reasons name a command.
var holdReasons = map[string]string{
	"unreadable-table": "another table can't be read, and may use these files; an admin finds it on the Cluster page",
	"purge-fails":      "it has failed, and is retried; an admin finds the cause on the Tasks page",
}

func holdReason(d *management.Dropped) string { return orElse(holdReasons[d.HoldCode], d.Hold) }

// heldPurges returns one page of the tables at or below a place whose purge has begun, but is on hold.
func (r *request) heldPurges(at place) (*management.DroppedList, error) {
	query := pathQuery(at)
	query.Set("purging", "true")
	query.Set("page_size", strconv.Itoa(shownChanges))
	query.Set("page_token", r.FormValue(heldPage))
	list, err := client.Call(r.Context(), r.api, management.OpListDropped.In(at.warehouse).With(query))
	if statusOf(err) == http.StatusNotAcceptable { // the cluster has no history
		return &management.DroppedList{}, nil
	}
	return list, err
}
