package policy

import (
	"fmt"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
)

// checkRestricting returns a warning if a holder can read only because of a permit that has a row filter or a mask. Otherwise it returns "".
func (r *reach) checkRestricting(permit cedar.Permit, holder cedar.Mention) string {
	if !permit.Restricts() {
		return ""
	}
	probes := r.probes(entity{holder.Type, holder.ID})
	if holder.Type == cedar.TypeGroup { // Its keys may be in other groups, unlike its next member.
		probes = []*cedar.Probe{{Principal: authz.Principal{Groups: []string{holder.ID}}, Partial: true}}
	}
	for _, known := range probes {
		if r.budget--; !permit.MayApplyTo(known) {
			continue
		}
		probe := &cedar.Probe{Principal: known.Principal, Partial: known.Partial, Unrestricted: true}
		for _, warehouse := range r.warehousesOf(permit) {
			on := permit.On
			if on.Warehouse == "" {
				on = warehouseNamed(warehouse)
			}
			if read := testsOn(on)[0]; !r.may(probe, step{read.action, read.on}) {
				return fmt.Sprintf("this permit also gives access: it can let %s read %s, which no grant allows; "+
					"to restrict without giving access, use floeberg mask create or floeberg filter create", holderText(holder, probe), on)
			}
		}
	}
	return ""
}
