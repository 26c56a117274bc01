//go:build long_dbt

package conformance_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// fromPeople is a query on the table people. The order of its columns alternates from one dbt build to the next.
const fromPeople = ` select {{ 'email, id' if var('build') is odd else 'id, email' }} from lake.raw.people `

// labelledModel is a seed, a model or a snapshot in the schema sales.
type labelledModel struct {
	name, file, text  string
	isView, protected bool
	// isConstant is true if later builds add no rows.
	isConstant bool
}

var labelledModels = []labelledModel{
	{name: "seeded", file: "seeds/seeded.csv", text: "id,email\n0,p0@shop.test\n", isConstant: true},
	{name: "by_rename", text: `{{ config(materialized='table', on_table_exists='rename') }}` + fromPeople},
	{name: "by_drop", text: `{{ config(materialized='table', on_table_exists='drop') }}` + fromPeople},
	{name: "by_replace", text: `{{ config(materialized='table', on_table_exists='replace') }}` + fromPeople, protected: true},
	{name: "by_skip", text: `{{ config(materialized='table', on_table_exists='skip') }}` + fromPeople, isConstant: true},
	{name: "appended", text: `{{ config(materialized='incremental', view_security='definer') }}` + fromPeople +
		`{% if is_incremental() %} where id = {{ var('build') }} {% endif %}`},
	{name: "merged", protected: true, text: `{{ config(materialized='incremental', incremental_strategy='merge', unique_key='email', ` +
		`views_enabled=false, on_table_exists='replace') }}` + fromPeople},
	{name: "versions", file: "snapshots/versions.sql", protected: true, text: `{% snapshot versions %}` +
		`{{ config(unique_key='email', strategy='check', check_cols=['id']) }}` + fromPeople + `{% endsnapshot %}`},
	{name: "definer_view", text: `{{ config(view_security='definer') }}` + fromPeople, isView: true},
	{name: "invoker_view", text: `select * from {{ ref('by_rename') }}`, isView: true},
}

// TestDbtLabels labels each kind of model after its first build, and rebuilds it three times under the manual's policies. If a
// column has the label pii, it is masked for ann. If the table has that label, the table is hidden from bob.
func TestDbtLabels(t *testing.T) {
	t.Parallel()
	dbt, page := dbtCommand(t), dbtManual(t)
	s := newTrinoSiteOnS3(t, nil)
	s.write("etc/groups.txt", trinoGroups+"privacy:dbt,ann\n")
	c := s.startTrino(javaFlags()...)
	s.shell(`floeberg namespace create raw; floeberg grant read raw --to group:sales
		floeberg namespace create sales; floeberg grant write sales --to group:sales`)
	c.want("root", "CREATE TABLE raw.people (id int, email varchar)", trinoAccepts)
	s.write("shop/dbt_project.yml", "name: shop\nprofile: shop\n"+page.project)
	for _, m := range labelledModels {
		if m.file == "" {
			m.file = "models/" + m.name + ".sql"
		}
		s.write("shop/"+m.file, m.text)
	}
	build := func(number int, flags string) {
		c.want("root", fmt.Sprintf("INSERT INTO raw.people VALUES (%d, 'p%[1]d@shop.test')", number), trinoAccepts)
		s.shell(fmt.Sprintf("cd shop; %s build --vars 'build: %d' %s >&2", dbt, number, flags))
	}
	s.write("shop/profiles.yml", page.profilesFor(c.url))
	build(0, "")
	protectByLabels(s)

	analysts := &labelAnalysts{trino: c, checked: map[string]int{}}
	s.write("shop/profiles.yml", page.profilesFor(pauseBeforeChanges(s, c, analysts.readNamesIn)))
	for i, flags := range []string{"", "--full-refresh", ""} {
		build(i+1, flags)
		for _, m := range labelledModels {
			m.checkBuilt(c, i+2)
		}
	}
	analysts.requireChecked("by_rename__dbt_tmp", "by_rename__dbt_backup", "appended__dbt_tmp", "merged__dbt_tmp", "versions__dbt_tmp")

	history := string(s.shell("floeberg table history sales.by_rename"))
	if strings.Count(history, "by dbt") != 3 || strings.Contains(history, "__dbt_") {
		t.Errorf("the history must have one line for each rebuild:\n%s", history)
	}
}

// protectByLabels labels the dbt models, installs the label-based policies, and then grants the analysts read access.
func protectByLabels(s *trinoSite) {
	for _, m := range labelledModels {
		label := "floeberg table label sales." + m.name
		if m.isView {
			label = "floeberg view label sales." + m.name
		}
		s.shell(label + " pii=yes; " + label + " pii=yes --column email")
		if m.protected {
			s.shell(label + " protected=yes")
		}
	}
	s.putPolicies(labelPolicies(s.t, "sales"))
	s.shell("floeberg grant read sales --to group:analysts")
}

// checkBuilt checks that the label-based policies apply to a dbt model. The user ann must get a masked email column and an unmasked id column,
// and bob must be denied. If the model is protected, dbt must not be able to drop it.
func (m labelledModel) checkBuilt(c trinoClient, rows int) {
	if m.isConstant {
		rows = 1
	}
	count := "SELECT count(DISTINCT id), count_if(email LIKE '%@shop.test') FROM sales." + m.name
	c.want("dbt", count, fmt.Sprintf("[%d,%[1]d]", rows))
	c.want("ann", count, fmt.Sprintf("[%d,0]", rows))
	c.want("bob", count, trinoDenies)
	if m.protected {
		c.want("dbt", "DROP TABLE sales."+m.name, trinoDenies)
	}
}

// labelAnalysts query the tables and views that dbt is about to change.
type labelAnalysts struct {
	trino trinoClient

	mu sync.Mutex
	// checked counts, for each name, the queries that ran while the object contained unmasked values.
	checked map[string]int
}

var nameInSales = regexp.MustCompile(`"sales"\."(\w+)"`)

func (a *labelAnalysts) readNamesIn(statement string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, match := range nameInSales.FindAllStringSubmatch(statement, -1) {
		name := match[1]
		query := "SELECT * FROM sales." + name
		readsClear := func(user string) bool {
			rows, _ := a.trino.query(user, query) // The object may not exist, or access may be denied.
			return strings.Contains(strings.Join(rows, " "), "@shop.test")
		}
		if !readsClear("dbt") {
			continue
		}
		a.checked[name]++
		if readsClear("ann") {
			a.trino.t.Errorf("ann reads clear values in %s before this statement:\n%s", name, statement)
		}
		a.trino.want("bob", query, trinoDenies)
	}
}

func (a *labelAnalysts) requireChecked(names ...string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.trino.t.Log("checks during the builds:", a.checked)
	for _, name := range names {
		if a.checked[name] == 0 {
			a.trino.t.Errorf("the analysts have never queried %s, only %s", name, slices.Sorted(maps.Keys(a.checked)))
		}
	}
}
