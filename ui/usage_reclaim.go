package ui

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
)

const (
	reclaimPath = usagePath + "/reclaim"
	// The form preselects tables that were dropped at least reclaimDays days ago, as "floeberg reclaim" does.
	reclaimDays = 30
	// reclaimWord must be typed to confirm.
	reclaimWord = "delete"
	// reclaimDone is the value of the parameter "done" on the page with the result.
	reclaimDone = "reclaim"
)

var reclaimColumns = sortable[management.Reclaimable]{
	texts: map[string]func(*management.Reclaimable) string{
		"Table": func(t *management.Reclaimable) string { return client.Name(t.Path).String() },
	},
	numbers: map[string]func(*management.Reclaimable) int64{
		"Size":    func(t *management.Reclaimable) int64 { return t.Bytes },
		"Dropped": func(t *management.Reclaimable) int64 { return timeOrder(&t.DroppedAt) },
	},
}

// reclaim lists the tables that were dropped without a purge. A POST purges the selected ones.
func (c *console) reclaim(r *request) (templ.Component, error) {
	at, err := r.place(0)
	if err != nil {
		return nil, err
	}
	s, namespace := &subject{place: at}, strings.Join(at.name, wire.Separator)
	switch {
	case r.Method != http.MethodPost && r.FormValue("done") == reclaimDone:
		purged, _ := strconv.ParseUint(r.FormValue("purged"), 10, 31) // 0 if it is no number
		skipped, _ := strconv.ParseUint(r.FormValue("skipped"), 10, 31)
		return reclaimedPage(r, s, int(purged), int(skipped)), nil
	case r.Method != http.MethodPost:
	case len(r.PostForm["id"]) == 0:
		s.refusal = "Nothing was purged: select at least one table."
	case strings.TrimSpace(r.PostFormValue("confirm")) != reclaimWord:
		s.refusal = "Nothing was purged: type “" + reclaimWord + "” to confirm."
	default:
		purged, problems, err := r.purgeSelected(namespace)
		if err != nil {
			return nil, err
		}
		if problems == nil {
			skipped := len(r.PostForm["id"]) - purged
			return nil, redirect(fmt.Sprintf("%s&done=%s&purged=%d&skipped=%d", at.link(reclaimPath, at.name), reclaimDone, purged, skipped))
		}
		s.refusal = "Purging " + counted(purged, "table") + ". " + strings.Join(problems, " ")
	}
	tables, next, err := reclaimColumns.pageBy(r, "Size", 40, func(ctx context.Context, token string, size int) ([]management.Reclaimable, string, error) {
		query := pageQuery(token, size)
		query.Set("namespace", namespace)
		page, err := client.Call(ctx, r.api, management.OpListReclaimable.In(at.warehouse).With(query))
		if err != nil {
			return nil, "", err
		}
		return page.Tables, page.NextPageToken, nil
	})
	return reclaimPage(r, s, tables, next), err
}

// selectsForPurge reports whether the box of a table is checked.
func (r *request) selectsForPurge(t *management.Reclaimable) bool {
	if r.Method == http.MethodPost {
		return t.Exempt == "" && slices.Contains(r.PostForm["id"], t.ID)
	}
	return t.Exempt == "" && time.Duration(t.AgeSeconds)*time.Second >= reclaimDays*day
}

// purgeSelected purges the selected tables. It reads the list again, because a table may have been restored or become
// exempt since the form was shown.
func (r *request) purgeSelected(namespace string) (purged int, problems []string, _ error) {
	var selected []management.Reclaimable
	for page, err := range client.List(r.Context(), r.api, management.OpListReclaimable.With(url.Values{"namespace": {namespace}})) {
		if err != nil {
			return 0, nil, err
		}
		selected = append(selected, slices.DeleteFunc(page.Tables, func(t management.Reclaimable) bool { return !r.selectsForPurge(&t) })...)
	}
	for i, t := range selected {
		var err error
		if body := (management.PurgeNow{Path: t.Path, ID: t.ID}); i == len(selected)-1 && problems == nil {
			_, err = client.Send(r.Context(), r.api, management.OpPurgeNow, body)
		} else {
			_, err = client.SendOnce(r.Context(), r.api, r.stepKey(t.ID), management.OpPurgeNow, body)
		}
		switch {
		case err == nil:
			purged++
		case statusOf(err) == http.StatusUnauthorized:
			return 0, nil, err
		case statusOf(err) > http.StatusInternalServerError:
			return purged, append(problems, "Stopped at "+client.Name(t.Path).String()+"; check the list and try again: "+messageOf(err)+"."), nil
		default:
			problems = append(problems, client.Name(t.Path).String()+": "+messageOf(err)+".")
		}
	}
	return purged, problems, nil
}
