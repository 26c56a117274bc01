package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

const switchPath = warehousesPath + "/maintenance"

func switchLink(warehouse string) string {
	return switchPath + "?" + url.Values{"name": {warehouse}}.Encode()
}

// switchMaintenance shows and changes which parts of maintenance are scheduled for a warehouse. If the user asks for a dry run, the handler starts
// a measurement of the warehouse's storage usage instead. It then redirects to this page, with the chosen setting in the URL parameter "dry".
func (c *console) switchMaintenance(r *request) (templ.Component, error) {
	name, refusal := r.FormValue("name"), ""
	if name == "" {
		return nil, errNoPage
	}
	if r.Method == http.MethodPost {
		next, err := r.submitMaintenance(name)
		if err == nil {
			return nil, redirect(next)
		}
		if refusal, err = refused(err); err != nil {
			return nil, err
		}
	}
	w, err := client.Call(r.Context(), r.api, management.OpShowWarehouse.In(name))
	return switchPage(r, w, r.URL.Query().Get("dry"), refusal), err
}

// submitMaintenance applies the submitted form, and returns the URL of the next page.
func (r *request) submitMaintenance(warehouse string) (next string, err error) {
	var parts []string
	for _, p := range maintenanceParts {
		if r.PostForm.Has(p.name) {
			parts = append(parts, p.name)
		}
	}
	setting := cmp.Or(strings.Join(parts, ","), "off")
	if r.PostForm.Has("preview") {
		return r.with("dry", setting, "follow", "yes"), r.measure(place{warehouse: warehouse})
	}
	body := management.UpdateWarehouse{Maintenance: &setting}
	if generation, err := strconv.ParseUint(r.PostFormValue("generation"), 10, 64); err == nil {
		body.ExpectedGeneration = &generation
	}
	_, err = client.Send(r.Context(), r.api, management.OpUpdateWarehouse.In(warehouse), body)
	return warehouseLink(warehouse) + "&done=yes", err
}

func (r *request) forecast(warehouse, setting string) (*management.Forecast, error) {
	return client.Call(r.Context(), r.slowAPI, management.OpShowForecast.In(warehouse).With(url.Values{"maintenance": {setting}}))
}

// isIn reports whether a warehouse's maintenance setting enables this part.
func (p maintenancePart) isIn(setting string) bool {
	return setting == "all" || slices.Contains(strings.Split(setting, ","), p.name)
}
