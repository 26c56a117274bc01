//go:build long_dbt

package conformance_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/trino/setup"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// cloneModels add a merge and a replacement to the dbt project, which has a swap, an append and views. The variable "changed" stands for
// the developer's change to the job.
var cloneModels = map[string]string{
	"merged": `{{ config(materialized='incremental', incremental_strategy='merge', unique_key='id') }}
select id, {{ "upper(email)" if var('changed', false) else "email" }} as email, region from {{ ref('people') }}`,
	"replaced": `{{ config(materialized='table', on_table_exists='replace') }}
select * from {{ ref('people') }}`,
}

// cloneWithDbt builds a project in production. It then follows docs/clones.md, and builds twice in clones. The shared Trino has vended
// credentials.
func cloneWithDbt(t *testing.T) {
	dbt, options := dbtCommand(t), onMinIO(t, 1)
	bucket := openCloneBucket(t, options.S3)
	store := fmt.Sprintf("fs.native-s3.enabled=true\ns3.endpoint=%s\ns3.region=%s\ns3.path-style-access=true\n", options.S3.Endpoint, options.S3.Region)
	s := newTrinoSite(t, options, store, nil)
	s.shell(`floeberg warehouse update default --maintenance off
		for schema in raw sales sales_staging sales_dbt_test__audit; do
			floeberg namespace create $schema; floeberg grant own $schema --to group:sales; floeberg grant read $schema --to group:analysts
		done
		floeberg config set warehouse-locations=s3://lake/dev
		floeberg warehouse create dev --root s3://lake/dev --purge-delay 0
		floeberg grant write --warehouse dev --to group:analysts`)
	key := string(regexp.MustCompile(`fb_\S{16,}`).Find(s.shell("floeberg key create ann --group analysts")))
	recipe := manual.Blocks(t, "clones.md", "## Test dbt models through a shared Trino")
	s.followDevRecipe(recipe[0].Text, store)
	c := s.startTrino(javaFlags()...)

	page := dbtManual(t)
	s.check(os.CopyFS(s.at("shop"), os.DirFS("dbt")))
	s.shell("cat >> shop/dbt_project.yml <<'END'\n" + page.project + "\nEND")
	for name, text := range cloneModels {
		s.write("shop/models/"+name+".sql", text)
	}
	page.profiles += recipe[1].Text
	s.write("shop/profiles.yml", page.profilesFor(c.url))
	commands := strings.NewReplacer("dbt build", dbt+" build --vars 'changed: true'", "orders+", "people+").Replace(recipe[2].Text)
	clone, commands, _ := strings.Cut(commands, "\n")
	build, drop, _ := strings.Cut(commands, "\n")
	asAnn := func(script string) {
		t.Helper()
		t.Logf("%s\n%s", script, s.shell("set -o pipefail; cd shop; export FLOEBERG_KEY="+key+"; {\n"+script+"\n} 2>&1 | tee /dev/stderr"))
	}

	insert := func(user, catalog string, build int) {
		values := strings.NewReplacer("[", "(", "]", ")", `"`, "'", " ", ",").Replace(dbtRows(build, build, false))
		c.want(user, "INSERT INTO "+catalog+".raw.people VALUES "+values, trinoAccepts)
	}
	wantModels := func(catalog, rows, merged string) {
		t.Helper()
		for _, model := range []string{"raw.people", "sales.customers", "sales.contacts", "sales.signups", "sales.replaced"} {
			c.want("ann", "SELECT * FROM "+catalog+"."+model+" ORDER BY id", rows)
		}
		c.want("ann", "SELECT * FROM "+catalog+".sales.merged ORDER BY id", merged)
	}
	c.want("dbt", "CREATE TABLE raw.people (id int, mail varchar, region varchar)", trinoAccepts)
	c.want("dbt", "INSERT INTO raw.people VALUES (1, 'deleted', 'EU'), (2, 'updated', 'EU')", trinoAccepts)
	c.want("dbt", "ALTER TABLE raw.people RENAME COLUMN mail TO email", trinoAccepts)
	c.want("dbt", "DELETE FROM raw.people WHERE id = 1", trinoAccepts)
	c.want("dbt", "UPDATE raw.people SET email = 'p2@shop.test' WHERE id = 2", trinoAccepts)
	production := `[2,"p2@shop.test","EU"]`
	s.shell("cd shop; " + dbt + " build >&2")
	productionObjects := func() []string {
		return append(bucket.list(t, "warehouse/raw"), bucket.list(t, "warehouse/sales")...)
	}
	objects := productionObjects()

	for run := range 2 {
		asAnn(clone)
		c.want("ann", "SELECT * FROM lake_dev.sales.signups", production)
		insert("ann", "lake_dev", run+1)
		asAnn(build)
		rows := production + " " + dbtRows(run+1, run+1, false)
		wantModels("lake_dev", rows, strings.ReplaceAll(strings.ToUpper(rows), "NULL", "null"))
		wantModels("lake", production, production)
		expectRows(t, "production's objects", productionObjects(), objects)
	}

	// A clone outlasts the swap and the purge of its source.
	asAnn("floeberg clone sales.customers --to dev --prefix pr42_")
	insert("dbt", "lake", 3)
	s.shell("cd shop; " + dbt + " run --select customers >&2")
	c.want("ann", "SELECT * FROM lake_dev.pr42_sales.customers", production)

	// A mask in production closes the clone, although ann may write in dev.
	c.want("ann", "CREATE VIEW lake_dev.raw.definer AS SELECT email FROM lake_dev.raw.people", trinoAccepts)
	s.shell("floeberg mask create raw --column email --for group:analysts --yes")
	for _, sql := range []string{"SELECT * FROM raw.people", `SELECT * FROM raw."people$files"`, "SHOW STATS FOR raw.people", "SELECT * FROM raw.definer"} {
		c.want("ann", sql, trinoDenies, "X-Trino-Catalog", "lake_dev")
	}
	asAnn(drop)
	c.want("ann", "SELECT * FROM lake.sales.signups", production)
}

// followDevRecipe writes Trino's files again, with a catalog for the warehouse "dev".
func (s *trinoSite) followDevRecipe(command, store string) {
	s.t.Helper()
	var steps []setup.Step
	command = strings.Replace(strings.TrimSpace(command), "https://catalog.example.com", "$FLOEBERG_ADDR", 1)
	s.check(json.Unmarshal(s.shell(command+" --output json"), &steps))
	for _, step := range steps {
		if strings.HasPrefix(step.File, "etc/catalog/") {
			step.Text += store
		}
		if step.File != "" {
			s.write(step.File, step.Text)
		}
	}
}
