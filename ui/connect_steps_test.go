package ui_test

import (
	"html"
	"net/http"
	"regexp"
	"testing"
)

func TestConnectShowsItsStepsInOrder(t *testing.T) {
	t.Parallel()
	page := html.UnescapeString(get(t, newAPI(), "/ui/connect").Body.String())
	for engine, steps := range map[string]string{
		"PyIceberg":     `1\. Install.*pip install.*2\. Set the key.*FLOEBERG_KEY.*3\. Connect.*import os.*4\. Read.*list_namespaces.*5\. Write.*table\.append`,
		"DuckDB":        `1\. Install.*1\.5\.5.*2\. Set the key.*fb_….*3\. Connect.*ATTACH.*4\. Read.*5\. Write.*INSERT INTO`,
		"Trino":         `1\. Set the key.*2\. Connect.*3\. Read.*4\. Write`,
		"Kafka Connect": `1\. Install.*hadoop.*2\. Set the key.*3\. Connect.*IcebergSinkConnector`,
	} {
		section := regexp.MustCompile(`(?s)<section aria-label="` + engine + `">.*?</section>`).FindString(page)
		if !regexp.MustCompile("(?s)" + steps).MatchString(section) {
			t.Errorf("%s lacks %s:\n%s", engine, steps, section)
		}
	}
}

func TestFirstWriteUsesANamespaceOfTheUser(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "key:olga", "payroll")
	n.grant("write", "key:olga", "sales")
	n.grant("read", "key:ann", "sales")
	for user, table := range map[string]string{"admin": "sandbox.first_write", "olga": "sales.first_write", "ann": "sandbox.first_write"} {
		wantText(t, n.open(user, "/ui/connect"), http.StatusOK, "create_table_if_not_exists(&#34;"+table)
	}
}
