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
)

const switchPath = warehousesPath + "/maintenance"

func switchLink(warehouse string) string {
	return switchPath + "?" + url.Values{"name": {warehouse}}.Encode()
}

// switchMaintenance shows and changes which parts of maintenance are scheduled for a warehouse. If the user asks for a dry run, the handler starts
// a measurement of the warehouse's storage usage instead. It then redirects to this page, with the chosen setting in the URL parameter "dry".
func (c *console) switchMaintenance(r *request) (templ.Component, error) {
	if r.switchesTable() {
		return r.switchTable()
	}
	name, refusal := r.FormValue("name"), ""
	if name == "" {
		return nil, errNoPage
	}
	w, err := client.Call(r.Context(), r.api, management.OpShowWarehouse.In(name))
	if err != nil {
		return nil, err
	}
	dry := r.URL.Query().Get("dry")
	chosen := cmp.Or(dry, w.Maintenance)
	if r.Method == http.MethodPost {
		chosen = r.submittedParts(w)
		next, err := r.submitMaintenance(w, chosen)
		if err == nil {
			return nil, redirect(next)
		}
		if refusal, err = refused(err); err != nil {
			return nil, err
		}
	}
	return switchPage(r, w, chosen, dry, refusal), nil
}

// submittedParts returns a warehouse's setting with the changes that the user has made in the form. The other parts keep their present
// state, because another admin may have changed them since the form was opened.
func (r *request) submittedParts(w *management.Warehouse) string {
	var parts []string
	for _, p := range maintenanceParts {
		if ticked(r.Context(), p.name, p.isIn(w.Maintenance)) {
			parts = append(parts, p.name)
		}
	}
	return orElse(strings.Join(parts, ","), "off")
}

// submitMaintenance saves a setting or starts its dry run, and returns the URL of the next page.
func (r *request) submitMaintenance(w *management.Warehouse, setting string) (next string, err error) {
	if r.PostForm.Has("preview") {
		return r.with("dry", setting, "follow", "yes"), r.measure(place{warehouse: w.Name})
	}
	if slices.ContainsFunc(maintenanceParts, func(p maintenancePart) bool { return p.isIn(setting) != p.isIn(w.Maintenance) }) {
		body := management.UpdateWarehouse{Maintenance: &setting, ExpectedGeneration: &w.Generation}
		_, err = client.Send(r.Context(), r.api, management.OpUpdateWarehouse.In(w.Name), body)
	}
	return warehouseLink(w.Name) + "&done=yes", err
}

func (r *request) forecast(warehouse, setting string) (*management.Forecast, error) {
	return client.Call(r.Context(), r.slowAPI, management.OpShowForecast.In(warehouse).With(url.Values{"maintenance": {setting}}))
}

// isIn reports whether a warehouse's maintenance setting enables this part.
func (p maintenancePart) isIn(setting string) bool {
	return setting == "all" || slices.Contains(strings.Split(setting, ","), p.name)
}
