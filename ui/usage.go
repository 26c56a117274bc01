package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

const (
	// usagePath shows all warehouses if its address names none.
	usagePath = catalogPath + "/usage"
	// shownUsage is the number of rows in each list of that page.
	shownUsage = "20"
)

// usage shows the storage at a place. A POST measures it, and the page then follows the figures.
func (c *console) usage(r *request) (templ.Component, error) {
	at, refusal := r.here(), ""
	if r.Method == http.MethodPost && at.warehouse != "" {
		err := r.measure(at)
		if err == nil {
			return nil, redirect(r.with("follow", "yes"))
		}
		if refusal, err = refused(err); err != nil {
			return nil, err
		}
	}
	if at.warehouse == "" {
		return allUsagePage(r), nil
	}
	return usagePage(r, &subject{place: at, refusal: refusal}), nil
}

func (r *request) measure(at place) error {
	return r.api.Post(r.Context(), warehousesAPI+"/"+client.Segment(at.warehouse)+"/measure", management.MeasureUsage{Namespace: at.name}, nil)
}

func (r *request) usageAt(at place) (*management.Usage, error) {
	query := url.Values{
		"warehouse": {at.warehouse}, "namespace": {strings.Join(at.name, serve.Separator)},
		"sort": {r.FormValue("sort")}, "page_size": {shownUsage}, "page_token": {r.FormValue("page")},
	}
	usage := &management.Usage{}
	return usage, r.slowAPI.Get(r.Context(), "/management/v1/usage", query, usage)
}

// usageOrders returns the links that sort the lists.
func (r *request) usageOrders() (all []tab) {
	for _, order := range management.UsageOrders {
		all = append(all, tab{name: "By " + order, link: r.with("sort", order, "page", ""), current: order == cmp.Or(r.FormValue("sort"), management.UsageOrders[0])})
	}
	return all
}

// usageName returns the name of an entry within the page's place.
func usageName(at place, e *management.UsageEntry) string {
	if len(e.Path) == 0 {
		return e.Warehouse
	}
	return clipped(client.Name(e.Path[min(len(at.name), len(e.Path)-1):]).String())
}

func sizeOf(bytes int64) string { return bytesOf(new(uint64(bytes))) }

// measuredSizes returns the sizes in the order of the columns.
func measuredSizes(f *management.UsageFigures) []string {
	if f.MeasuredAt == nil {
		return slices.Repeat([]string{none}, 5)
	}
	return []string{sizeOf(f.TotalBytes), sizeOf(f.LiveBytes), sizeOf(f.HeldBytes), sizeOf(f.WaitingBytes), sizeOf(f.UnreferencedBytes)}
}
