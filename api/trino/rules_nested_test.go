package trino_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
)

func TestMasksCoverNestedFields(t *testing.T) {
	t.Parallel()
	const fields = `{"id":1,"name":"contact","required":false,"type":{"type":"struct","fields":[
			{"id":5,"name":"EMAIL","type":"string","required":false},{"id":6,"name":"no_email","type":"string","required":false}]}},
		{"id":2,"name":"others","required":false,"type":{"type":"list","element-id":7,"element-required":false,"element":{
			"type":"map","key-id":8,"key":"string","value-id":9,"value-required":false,"value":{"type":"struct","fields":[{"id":10,"name":"email","type":"string","required":false}]}}}},
		{"id":3,"name":"tags","required":false,"type":{"type":"map","key-id":11,"key":"string","value-id":12,"value":"string","value-required":false}},
		{"id":4,"name":"id","type":"long","required":false}`
	l := newLake(t)
	l.createTable("sales.leads", fields)
	masks := func() []string {
		return l.masks("ann", "lake/sales/leads", "contact row", "others array", "tags map", "id bigint")
	}
	const contact = `contact: IF("contact" IS NOT NULL, ROW(NULL, "contact"[2]))`
	for _, tc := range []struct {
		rule *state.Rule
		want []string
	}{
		{&state.Rule{Column: "email"}, nil},
		{&state.Rule{Column: "value", Nested: true}, nil},
		{&state.Rule{Column: "tags.value", Nested: true}, []string{"tags: NULL"}},
		{&state.Rule{Column: "contact.email", Nested: true}, []string{contact}},
		{&state.Rule{Column: "Email", Nested: true}, []string{contact, "others: NULL"}},
	} {
		tc.rule.Mask = "replace-with-null"
		l.PutRules("sales", tc.rule)
		same(t, masks(), tc.want...)
	}
	// A renamed field stays masked. The mask finds the field by its old name, so the older schema that contains this name can't be removed.
	l.setSchema("sales.leads", strings.Replace(fields, "EMAIL", "address", 1))
	same(t, masks(), contact, "others: NULL")
	l.update(400, "tables/leads", object{"action": "remove-schemas", "schema-ids": []int{0}})
}
