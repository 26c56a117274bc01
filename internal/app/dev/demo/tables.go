package demo

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/client"
)

const (
	days   = 28
	oneDay = 24 * time.Hour
	// maxAge is the largest value of table.age. The rows' timestamps lie at least this far in the past, so each row is older than the snapshot
	// that adds it.
	maxAge = 3 * time.Hour
	// money is the Iceberg type of monetary amounts. The demo computes these amounts in cents.
	money = "decimal(9, 2)"

	firstCustomers, firstProducts = 2000, 120
)

// namespaces has the description of each namespace. The names differ from those that the manual's examples create.
var namespaces = map[string]string{
	"shop":    "Copies of the online shop's database",
	"web":     "Events from the website",
	"reports": "Models for dashboards, built by dbt",
}

// table describes a table and its history.
type table struct {
	name    client.Name
	comment string
	// The field key names the API key that writes the table.
	key string
	// The field age backdates the table's commits. The last day's commit is dated this long before the demo's start.
	age     time.Duration
	columns []column
	// partitionedBy is the id of the column by which the table is partitioned, with one partition per day. It is 0 for an unpartitioned table.
	partitionedBy int
	// added returns the number of new rows on a day.
	added func(day int) int
	// The field deleted is the number of rows to delete from the first file on the last day. If the field is set, no rows are added on that day.
	deleted int
}

type column struct {
	name, kind, comment string
	value               func(row) any
}

// row is the input from which a row's column values are computed. Only the time differs between two runs.
type row struct {
	id         int64 // from 1
	day, index int   // from 0; the index starts again each day
	at         time.Time
}

// random returns a pseudo-random number below n. The same row and the same n always give the same result.
func (r row) random(n int) int {
	return rand.New(rand.NewPCG(uint64(r.day<<20+r.index), uint64(n))).IntN(n)
}

func (r row) oneOf(values ...string) string { return values[r.random(len(values))] }

func (r row) person() string {
	return r.oneOf("Ada", "Ben", "Chloe", "Diego", "Emma", "Farid", "Greta", "Hugo", "Ines", "Jonas", "Mei") + " " +
		r.oneOf("Berg", "Costa", "Dubois", "Jansen", "Kim", "Novak", "Okafor", "Rossi", "Weber")
}

func (r row) product() int64 { return int64(1 + r.random(firstProducts)) }
func (r row) cents() int32   { return int32(490 + 10*r.random(2400)) }

func epochDay(t time.Time) int32 { return int32(t.UnixMilli() / oneDay.Milliseconds()) }

// ordersOn returns the number of orders on a day. The number grows over time, with a peak each week.
func ordersOn(day int) int { return 390 + 30*day + []int{20, 70, 40, 160, 430, 310, 0}[day%7] }

func revenueOn(day int) (cents int32) {
	for i := range ordersOn(day) {
		cents += row{day: day, index: i}.cents()
	}
	return cents
}

// onDays returns a function for table.added that adds rows only on some days.
func onDays(rows map[int]int) func(int) int { return func(day int) int { return rows[day] } }

// tables returns the tables in the order of their daily commits.
func tables() []table {
	id := func(r row) any { return r.id }
	at := func(r row) any { return r.at.UnixMicro() }
	customer := func(r row) any { return int64(100 + r.random(firstCustomers-100)) }
	events := []column{
		{"event_id", "long", "Number of the event", id},
		{"viewed_at", "timestamptz", "Time of the request", at},
		{"customer_id", "long", "Refers to shop.customers", customer},
		{"path", "string", "Path of the page", func(r row) any { return r.oneOf("/", "/search", "/cart", fmt.Sprint("/products/", r.product())) }},
		{"device", "string", "phone, tablet or desktop", func(r row) any { return r.oneOf("phone", "phone", "tablet", "desktop", "desktop") }},
	}
	return []table{{
		name: client.Name{"web", "legacy_clicks"}, comment: "Events from the old website",
		key: "tracker", age: maxAge, added: onDays(map[int]int{0: 30_000}), columns: events,
	}, {
		name: client.Name{"shop", "products"}, comment: "The products on sale, updated weekly",
		key: "airflow", age: maxAge, added: onDays(map[int]int{0: firstProducts, 8: 12, 15: 7, 22: 21}),
		columns: []column{
			{"product_id", "long", "Article number", id},
			{"name", "string", "Name in the shop", func(r row) any {
				return r.oneOf("Arctic", "Fjord", "Glacier", "Polar", "Tundra") + " " + r.oneOf("boots", "gloves", "jacket", "lamp", "sled", "stove", "tent")
			}},
			{"price", money, "List price in euros", func(r row) any { return r.cents() }},
		},
	}, {
		name: client.Name{"shop", "customers"}, comment: "One row per account; closed accounts are deleted",
		key: "airflow", age: 2 * time.Hour, added: onDays(map[int]int{0: firstCustomers, 6: 240, 13: 310, 20: 420, 26: 530}), deleted: 25,
		columns: []column{
			{"customer_id", "long", "Account number", id},
			{"name", "string", "Full name", func(r row) any { return r.person() }},
			{"email", "string", "Personal data", func(r row) any {
				return fmt.Sprintf("%s%d@example.com", strings.ToLower(strings.ReplaceAll(r.person(), " ", ".")), r.id)
			}},
			{"country", "string", "ISO 3166 code", func(r row) any { return r.oneOf("DE", "DE", "FR", "NL", "NO", "SE") }},
			{"signed_up_at", "timestamptz", "Time of the registration", at},
		},
	}, {
		name: client.Name{"shop", "orders"}, comment: "One row per order, loaded daily",
		key: "airflow", age: 25 * time.Minute, added: ordersOn, partitionedBy: 2,
		columns: []column{
			{"order_id", "long", "Order number", id},
			{"ordered_at", "timestamptz", "Time of the checkout", at},
			{"customer_id", "long", "Refers to shop.customers", customer},
			{"product_id", "long", "Refers to shop.products", func(r row) any { return r.product() }},
			{"amount", money, "Total in euros", func(r row) any { return r.cents() }},
			{"payment", "string", "card, invoice or wallet", func(r row) any { return r.oneOf("card", "card", "invoice", "wallet") }},
		},
	}, {
		name: client.Name{"reports", "daily_revenue"}, comment: "Orders and revenue per day, from shop.orders",
		key: "dbt", age: 10 * time.Minute, added: func(int) int { return 1 },
		columns: []column{
			{"day", "date", "Day of the orders, in UTC", func(r row) any { return epochDay(r.at) }},
			{"orders", "long", "Number of orders", func(r row) any { return int64(ordersOn(r.day)) }},
			{"revenue", money, "Sum of the orders in euros", func(r row) any { return revenueOn(r.day) }},
		},
	}, {
		name: client.Name{"web", "page_views"}, comment: "One row per page that a customer opened",
		key: "tracker", age: 2 * time.Minute, added: func(day int) int { return 3 * ordersOn(day) }, columns: events,
	}}
}

// schemaOf returns an Iceberg schema. The ids of the columns start at 1.
func schemaOf(columns []column) object {
	var fields []object
	for i, c := range columns {
		fields = append(fields, object{"id": i + 1, "name": c.name, "type": c.kind, "required": i == 0, "doc": c.comment})
	}
	return object{"type": "struct", "schema-id": 0, "fields": fields}
}
