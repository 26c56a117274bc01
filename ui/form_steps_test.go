package ui_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func fillReclaimOfTwo(s *formSite) *htmlForm {
	for _, table := range []string{"orders", "neighbour"} {
		apitest.Ask{Method: http.MethodDelete, Path: euAPI + "/tables/" + table}.Want(s.t, s.h, http.StatusNoContent)
	}
	form := s.form("admin", "/ui/catalog/usage/reclaim?warehouse=default", "Delete").with("confirm", "delete")
	w := apitest.Ask{Method: http.MethodGet, Path: inDefault + "/dropped"}.Want(s.t, s.h, http.StatusOK)
	for _, table := range apitest.Decode[management.DroppedList](s.t, w).Dropped {
		form.values.Add("id", table.ID)
	}
	return form
}

func fillMaskEdit(s *formSite) *htmlForm {
	maskID(s)
	return s.form("admin", s.linkTo(s.open("admin", salesMasks), "Edit"), "Save").with("with", "show-last-4", "column", "id")
}

func fillOffboarding(s *formSite) *htmlForm {
	s.grant("read", "key:ann", "sales")
	return s.form("admin", s.linkOn("/ui/people/access?id=id-ann", "/offboard"), "Revoke")
}

// refuseChange makes the API refuse the change with the given number, counted from 1.
func (s *formSite) refuseChange(number int) {
	s.onChange(func(w http.ResponseWriter, r *http.Request, api http.Handler) {
		if number == 1 {
			refuse(w, http.StatusConflict, "RefusedException", "not now")
			return
		}
		api.ServeHTTP(w, r)
		s.refuseChange(number - 1)
	})
}

// A reload or a second click sends a form with the same id, also after the form has stopped halfway.
func TestRepeatFinishesAHalfMadeForm(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fill func(*formSite) *htmlForm
		// The response for the path proof has the text left as long as a step is left.
		proof, left string
	}{
		"offboard":    {fillOffboarding, inDefault + "/grants?path=sales", "id-ann"},
		"edit a mask": {fillMaskEdit, inDefault + "/restrictions?path=sales", "replace-with-null"},
		"reclaim":     {fillReclaimOfTwo, inDefault + "/dropped", "sales"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, refusedStep := range []int{1, 2} {
				s := newFormSite(t, formCase{proof: c.proof, lacks: c.left})
				form := c.fill(s)
				s.refuseChange(refusedStep)
				wantWords(t, s.sendForm("admin", form), "not now")
				s.wantMade(false)
				if main := mainOf(s.sendForm("admin", form)); strings.Contains(main, "sent before") {
					t.Errorf("step %d is left, but the page says: %s", refusedStep, main)
				}
				s.wantMade(true)
				s.console = 1
				wantWords(t, s.sendForm("admin", form), "sent before")
			}
		})
	}
}
