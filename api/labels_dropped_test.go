package api_test

import (
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestLaterLabelsGuardAnUndropUnderAnotherName(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change client.Object
		status int
		read   string
	}{
		"table":         {client.Object{"labels": client.Object{"pii": "yes"}}, 204, "404"},
		"column":        {secretField(1, "yes"), 204, "masked: 2"},
		"another value": {client.Object{"labels": client.Object{"class": "high"}}, 400, "404"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newLabelFixture(t)
			f.do(204, "PATCH", labelsAt("n.t"), client.Object{"labels": client.Object{"class": "low"}})
			f.drop("t")
			f.build("t", "email", "id")
			f.do(204, "PATCH", labelsAt("n.t"), tc.change)
			f.doAs("writer", tc.status, "POST", ownPath+"/undrop", &management.Undrop{Kind: "table", Path: levels("n.t"), As: levels("n.old")})
			f.wantRead("old", tc.read)
		})
	}
}

func TestLaterLabelsGuardTheFilesOfADroppedTable(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.PutPolicies("default", `forbid (principal in Floeberg::Group::"writer", action, resource is Floeberg::Table) when { resource.labels.contains("pii") };`)
	register := client.Object{"name": "old", "metadata-location": f.load("n.t").MetadataLocation}
	f.drop("t")
	f.build("t", "id", "email")
	f.label("n.t", "pii")
	f.doAs("writer", 403, "POST", inN+"/register", register)
	f.do(204, "DELETE", labelsAt("n.t"), nil)
	f.doAs("writer", 200, "POST", inN+"/register", register)
}

func TestLaterLabelsGuardThePastOfADroppedTable(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.PutPolicies("default", `permit (principal, action == Floeberg::Action::"LoadDropped", resource);`)
	past := pathOf("default@"+f.now(), "table", "n.t")
	f.drop("t")
	f.build("t", "email", "id")
	f.doAs("reader", 200, "GET", past, nil)
	f.do(204, "PATCH", labelsAt("n.t"), secretField(1, "yes"))
	f.doAs("reader", 403, "GET", past, nil)
	f.label("n.t", "pii")
	f.doAs("reader", 404, "GET", past, nil)
}
