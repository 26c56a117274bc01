package main

import (
	"strings"
	"testing"
)

func TestMasksAndFiltersAtATerminal(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, args := range []string{"namespace create sales", "namespace create hr", "key create etl --group analysts", "grant read sales --to group:analysts"} {
		n.run(t, exitDone, strings.Fields(args)...)
	}
	for table, column := range map[string]string{"customers": "Email", "leads": "email", "products": "name"} {
		n.post(t, "/v1/default/namespaces/sales/tables", `{"name":"`+table+`","schema":{"type":"struct","fields":[{"id":1,"name":"`+column+`","type":"string","required":false}]}}`)
	}
	for _, step := range []struct {
		code       int
		args, says string
	}{
		{exitDone, "mask create sales --column email --dry-run", "would create mask"},
		{exitDone, "filter create sales --column email --in a --dry-run", "there is no shared Trino"},
		{exitDone, "mask list", "no masks"},
		{exitDone, "mask create sales --column email --with show-last-4 --except group:admin",
			"covered: sales.customers, sales.leads not covered (no such column): sales.products keys that lose direct access: etl"},
		{exitDone, "mask create sales --column EMAIL --with show-last-4 --except group:admin", "already exists"},
		{exitDone, "mask create sales --column email --for key:etl", "still applies: email with show-last-4 for everyone except group:admin"},
		{exitFailed, "mask drop sales --column email", "2 masks on namespace sales match"},
		{exitDone, "mask drop sales --column email --for key:etl", "email with replace-with-null for key:etl"},
		{exitDone, "mask list sales.products", "covered: none"},
		{exitDone, "mask create hr --column emial", "check its spelling"},
		{exitDone, "mask create sales.products --column name --for group:analyst", "no API key is in the group analyst"},
		{exitDone, "filter create sales.products --column name --in b,a --for key:etl", "SHOW STATS"},
		{exitDone, "filter create sales.products --column name --in a,b --for key:etl", "already exists"},
		{exitDone, "table rename sales.customers hr.customers", "the mask of column email on namespace sales does not apply to the new name"},
		{exitDone, "table drop sales.leads --yes", ""},
		{exitDone, "table undrop sales.leads --as hr.leads", "the mask of column email on namespace sales does not apply to the new name"},
		{exitDone, "table rename sales.products sales.goods", "the filter of column name on table sales.products"},
		{exitDone, "filter list", `table sales.products (does not exist now): name in "a", "b" for key:etl`},
		{exitDone, "filter drop sales.products --column name", "dropped filter"},
		{exitFailed, "filter drop sales.products --column name", "Nothing was dropped"},
		{exitDone, "audit list --action DropRestriction", "namespace sales on column email with replace-with-null for key:etl"},
		{exitFailed, "mask create sales.nothing --column a", "create it first"},
		{exitFailed, "mask create sales --column a --with stars", "show-first-4"},
		{exitFailed, "mask create sales --column a --for key:nobody", "API key does not exist"},
		{exitFailed, "mask create sales --column a --for key:etl --except key:etl", "both restricted and exempt"},
		{exitFailed, "mask create sales --column a --for group:analysts,group:bi", "names several holders"},
		{exitFailed, "grant read sales --to group:analysts,key:etl", "names several holders"},
		{exitDone, "grant read sales --to group:CN=bi,DC=example", "granted"},
		{exitUsage, "mask create sales --column a,b", "one command for each column"},
		{exitUsage, "mask create sales --column a --column b", "one command for each column"},
		{exitUsage, "mask create sales", "--column is missing"},
		{exitUsage, "filter create sales --column a", "--in is missing"},
	} {
		stdout, stderr := n.run(t, step.code, strings.Fields(step.args)...)
		if !strings.Contains(strings.Join(strings.Fields(stdout+stderr), " "), step.says) {
			t.Errorf("%s: it does not say %q: %s%s", step.args, step.says, stdout, stderr)
		}
	}
	n.run(t, exitFailed, "filter", "create", "sales", "--column", "region", "--in", "EU, UK")
}

func TestAdviceForAKeyWithATakenNameWorks(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.run(t, exitDone, "namespace", "create", "sales")
	for range 2 {
		_, stderr := n.run(t, exitDone, "key", "create", "job")
		_, advice, _ := strings.Cut(stderr, "floeberg grant read NAMESPACE ")
		advice, _, _ = strings.Cut(advice, "\n")
		n.run(t, exitDone, strings.Fields("grant read sales "+advice)...)
	}
}
