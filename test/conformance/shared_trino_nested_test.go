//go:build long_trino

package conformance_test

import (
	"net/http"

	"github.com/floeberg/floeberg/test/helpers/client"
)

// trinoNestedFields checks that a mask on a column also applies to fields of the same name inside structs, lists and maps.
func trinoNestedFields(s *trinoSite, c trinoClient) {
	const person = "row(name varchar, email varchar)"
	c.want("root", "CREATE SCHEMA leads", trinoAccepts)
	c.want("root", "CREATE TABLE leads.t (id int, contact "+person+", firm row(city varchar, boss "+person+", staff array("+person+"), roles map(varchar, "+person+")), "+
		"others array("+person+"), tags map(varchar, varchar))", trinoAccepts)
	const ann = "ROW('Ann', 'ann@x.org')"
	c.want("root", "INSERT INTO leads.t VALUES (1, "+ann+", ROW('Oslo', "+ann+", ARRAY["+ann+"], MAP(ARRAY['a'], ARRAY["+ann+"])), ARRAY["+ann+"], MAP(ARRAY['k'], ARRAY['v'])), "+
		"(2, NULL, NULL, NULL, NULL)", trinoAccepts)
	s.check(s.grant("", "read", "leads", "group:analysts"))
	for _, tc := range [][2]string{
		{"show-last-4", `[1,["Ann","xxx@x.org"],["Oslo",["Ann","xxx@x.org"],[],{}],[],{"k":"v"}] [2,null,null,[],null]`},
		{"replace-with-null", `[1,["Ann",null],["Oslo",["Ann",null],null,null],null,{"k":"v"}] [2,null,null,null,null]`},
	} {
		s.check(s.send(http.MethodPost, "/management/v1/warehouses/default/restrictions",
			client.Object{"type": "mask", "path": []string{"leads"}, "column": "email", "with": tc[0], "for": []string{"group:analysts"}}))
		c.want("ann", "SELECT * FROM leads.t ORDER BY id", tc[1])
		c.want("ann", "SELECT count(*) FROM leads.t WHERE 'ann@x.org' IN (contact.email, firm.boss.email, element_at(others, 1).email, element_at(firm.roles, 'a').email)", "[0]")
	}
	c.want("root", "SELECT contact.email FROM leads.t WHERE id = 1", `["ann@x.org"]`)
	c.want("root", "DROP TABLE leads.t", trinoAccepts)
	c.want("root", "DROP SCHEMA leads", trinoAccepts)
	s.check(s.grant("/revoke", "read", "leads", "group:analysts"))
}
