//go:build long_trino

package conformance_test

import (
	"encoding/json"
	"net/http"

	"github.com/floeberg/floeberg/test/helpers/client"
)

// addDevCatalog gives Trino the catalog dev, for the warehouse of that name.
func (s *trinoSite) addDevCatalog() {
	s.t.Helper()
	s.shell(`floeberg config set warehouse-locations=s3://lake/dev; floeberg warehouse create dev --root s3://lake/dev
		sed 's/warehouse=default/warehouse=dev/' etc/catalog/lake.properties > etc/catalog/dev.properties`)
}

// trinoClonesFollowTheirSource clones a table on which ann has a mask, then a filter, and then no grant. She must find no hidden value.
func trinoClonesFollowTheirSource(s *trinoSite, c trinoClient) {
	s.putPolicies("") // Earlier cases let the analysts load all tables.
	c.want("root", "CREATE SCHEMA raw", trinoAccepts)
	c.want("root", "CREATE SCHEMA dev.raw", trinoAccepts)
	c.want("root", "CREATE TABLE raw.people AS SELECT * FROM (VALUES ('p1@shop.test', 'EU', 10), ('p2@shop.test', 'US', 987654)) t (email, region, salary)",
		trinoAccepts)
	res, err := s.admin.Do(s.t.Context(), client.Get("/v1/default/namespaces/raw/tables/people"))
	s.check(err)
	var source client.Table
	s.check(json.Unmarshal(res.Body, &source))
	s.check(s.send(http.MethodPost, "/management/v1/warehouses/dev/namespaces/raw/clone", client.Object{"name": "people", "source": client.Object{
		"warehouse": "default", "namespace": []string{"raw"}, "name": "people",
		"uuid": source.Metadata.UUID, "snapshot_id": source.Metadata.Refs["main"].SnapshotID,
	}}))
	s.shell("floeberg grant write --warehouse dev --to group:analysts; floeberg grant read raw --to group:analysts")
	c.want("root", "CREATE VIEW dev.raw.of_root AS SELECT * FROM dev.raw.people", trinoAccepts)
	c.want("ann", "CREATE VIEW dev.raw.of_ann AS SELECT * FROM dev.raw.people", trinoAccepts)
	c.want("ann", "SELECT sum(salary) FROM dev.raw.of_ann", "[987664]")
	c.want("ann", `SELECT sum(record_count) FROM dev.raw."people$files"`, "[2]")
	c.want("ann", "SHOW STATS FOR dev.raw.people", trinoAccepts)

	for _, script := range []string{
		"floeberg mask create raw.people --column email --for group:analysts",
		"floeberg mask drop raw.people --column email; floeberg filter create raw.people --column region --in EU --for group:analysts",
		"floeberg filter drop raw.people --column region; floeberg revoke read raw --from group:analysts",
	} {
		s.shell(script)
		for _, sql := range []string{
			"SELECT * FROM dev.raw.people", "SELECT count(*) FROM dev.raw.people", `SELECT * FROM dev.raw."people$files"`,
			"SHOW STATS FOR dev.raw.people", "SHOW STATS FOR (SELECT * FROM dev.raw.people)", "DELETE FROM dev.raw.people WHERE salary > 10",
			"SELECT * FROM dev.raw.of_root", "SELECT * FROM dev.raw.of_ann", "SHOW STATS FOR dev.raw.of_root",
		} {
			c.want("ann", sql, trinoDenies)
		}
		c.want("ann", "SHOW TABLES FROM dev.raw", `["of_ann"] ["of_root"] ["people"]`)
		c.want("ann", "SELECT count(*) FROM dev.information_schema.columns WHERE table_name = 'people'", "[3]")
		c.want("root", "SELECT count(*) FROM dev.raw.of_root", "[2]")
	}
	c.want("ann", "SELECT * FROM raw.people", trinoDenies)
	c.want("ann", "ALTER TABLE dev.raw.people RENAME TO dev.raw.old", trinoAccepts)
	c.want("ann", "DROP SCHEMA dev.raw CASCADE", trinoAccepts)
	c.want("root", "SELECT sum(salary) FROM raw.people", "[987664]")
	c.want("root", "DROP SCHEMA raw CASCADE", trinoAccepts)
}
