package api_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const (
	// withoutReaders gives readers no access, so that other policies decide about them.
	withoutReaders = `permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal in Floeberg::Group::"writer", action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);
		permit (principal, action == Floeberg::Action::"GetConfig", resource);`
	forReaders  = ` (principal in Floeberg::Group::"reader", action == Floeberg::Action::"LoadTable", resource) `
	whenShared  = `when { resource.labels.contains("share=all") };`
	permitShare = `permit` + forReaders + whenShared
)

// newSharingFixture has the table n.t with the label share=all.
func newSharingFixture(t *testing.T, policies string, adjust ...func(*serve.Options)) labelFixture {
	t.Helper()
	f := labelFixture{newLake(t, adjust...)}
	f.PutPolicies("", withoutReaders)
	f.PutPolicies("default", policies)
	f.build("t", "id", "email")
	f.setShare("t", "all")
	return f
}

func (f labelFixture) setShare(name string, value any) {
	f.t.Helper()
	f.do(204, "PATCH", labelsAt("n."+name), client.Object{"labels": client.Object{"share": value}})
}

func (f labelFixture) wantShare(name, want string) {
	f.t.Helper()
	if got := apitest.Decode[management.Labels](f.t, f.do(200, "GET", labelsAt("n."+name), nil)).Labels["share"]; got != want {
		f.t.Errorf("%s has share=%q, want %q", name, got, want)
	}
}

// labelRoutes lists the ways in which a writer can offer the label of n.t to the name n.u. Each entry prepares the last request, and
// returns that request's path and body.
var labelRoutes = map[string]func(f labelFixture) (path string, body any){
	"rename": func(labelFixture) (string, any) { return "/v1/default/tables/rename", renaming("n.t", "n.u") },
	"rename of a backup": func(f labelFixture) (string, any) {
		f.move(204, "t", "t__dbt_backup")
		return "/v1/default/tables/rename", renaming("n.t__dbt_backup", "n.u")
	},
	"undrop": func(f labelFixture) (string, any) {
		f.drop("t")
		return ownPath + "/undrop", &management.Undrop{Kind: "table", Path: levels("n.t"), As: levels("n.u")}
	},
	"undo": func(f labelFixture) (string, any) {
		f.drop("t")
		f.build("u", "id")
		before := f.now()
		f.move(204, "u", "t")
		return ownPath + "/undo", f.undoOf("n.t", before)
	},
}

func TestWhichLabelsComeAlong(t *testing.T) {
	t.Parallel()
	const stays, follows, refused = "stays", "follows", "refused"
	for kind, tc := range map[string]struct{ policies, want string }{
		"opens":            {permitShare, stays},
		"closes":           {`forbid` + forReaders + whenShared + `permit` + forReaders + `when { resource.labels.contains("other") };`, follows},
		"unused":           {`permit` + forReaders + `when { resource.labels.contains("share=other") };`, follows},
		"unless":           {`permit` + forReaders + `unless { resource.labels.contains("share") };`, refused},
		"opens and closes": {permitShare + `forbid` + forReaders + `when { resource.labels.containsAll(["share", "pii"]) };`, refused},
	} {
		for route, prepare := range labelRoutes {
			t.Run(kind+", "+route, func(t *testing.T) {
				t.Parallel()
				f := newSharingFixture(t, tc.policies)
				path, body := prepare(f)
				w := f.send("writer", "POST", path, body)
				if tc.want == refused {
					if w.Code < 400 || !strings.Contains(w.Body.String(), "ManageLabels") {
						t.Fatalf("the writer gets %d: %s", w.Code, w.Body)
					}
					w = f.send("admin", "POST", path, body)
				}
				if w.Code >= 300 {
					t.Fatalf("%d: %s", w.Code, w.Body)
				}
				f.wantShare("t", "all")
				if tc.want == stays {
					f.wantShare("u", "")
				} else {
					f.wantShare("u", "all")
				}
			})
		}
	}
}

// policyRacer runs a function once, after a change has first classified labels.
type policyRacer struct {
	serve.Authorizer
	race func()
}

func (r *policyRacer) LabelUse(v *state.View, warehouse string) (authz.LabelUse, error) {
	use, err := r.Authorizer.LabelUse(v, warehouse)
	if race := r.race; race != nil {
		r.race = nil
		race()
	}
	return use, err
}

func TestLabelStaysIfAPermitIsAddedMeanwhile(t *testing.T) {
	t.Parallel()
	for scope, policies := range map[string]string{"": withoutReaders + permitShare, "default": permitShare} {
		for route, prepare := range labelRoutes {
			t.Run(scope+", "+route, func(t *testing.T) {
				t.Parallel()
				racer := &policyRacer{}
				f := newSharingFixture(t, "", func(o *serve.Options) { racer.Authorizer, o.Authorizer = o.Authorizer, racer })
				path, body := prepare(f)
				racer.race = func() { f.PutPolicies(scope, policies) }
				if w := f.send("writer", "POST", path, body); w.Code >= 300 {
					t.Fatalf("%d: %s", w.Code, w.Body)
				}
				f.wantShare("u", "")
			})
		}
	}
}

func TestSharedNameStaysSharedAfterARebuild(t *testing.T) {
	t.Parallel()
	f := newSharingFixture(t, permitShare)
	for way, rebuild := range rebuilds {
		t.Log(way)
		rebuild(f, "id", "email")
		f.wantRead("t", "masked:")
	}
	earlierBuild := pathOf("default@"+f.now(), "table", "n.t")
	rebuilds["dbt"](f, "id", "email")
	f.doAs("reader", 200, "GET", earlierBuild, nil)
	f.setShare("t", nil)
	f.doAs("reader", 404, "GET", earlierBuild, nil)
}

func TestRemovedOpeningLabelDoesNotReturn(t *testing.T) {
	t.Parallel()
	f := newSharingFixture(t, permitShare)
	f.do(204, "PATCH", labelsAt("n.t"), `{"fields":[{"field_id":2,"labels":{"share":"all"}}]}`)
	before := f.now()
	rebuilds["drop and create"](f, "id")
	if got := fmt.Sprint(f.preview("admin", "n.t", before, "").Steps); strings.Contains(got, "share=all") {
		t.Errorf("the name still has the label, but the preview warns: %s", got)
	}
	f.do(204, "DELETE", labelsAt("n.t"), nil)
	if got := fmt.Sprint(f.preview("admin", "n.t", before, "").Steps); !strings.Contains(got, "under the new one: share=all") {
		t.Errorf("the preview lacks the warning: %s", got)
	}
	f.do(200, "POST", ownPath+"/undo", f.undoOf("n.t", before))
	f.wantShare("t", "")
	f.refused(200, `"field_id":2`, "GET", labelsAt("n.t"), nil) // Column labels give no access, so they return.

	f.setShare("t", "all")
	f.drop("t")
	f.setShare("t", nil)
	f.do(204, "POST", ownPath+"/undrop", undropOf("n.t"))
	f.wantShare("t", "")
}

func TestRenamePreviewWarnsOfOpeningLabels(t *testing.T) {
	t.Parallel()
	f := newSharingFixture(t, permitShare)
	f.label("n.t", "unused")
	warnings := func(as, from, to string) string {
		query := url.Values{"path": {"n" + wire.Separator + from}, "to": {"n" + wire.Separator + to}}
		preview := apitest.Decode[management.RenamePreview](t, f.doAs(as, 200, "GET", ownPath+"/grants/rename?"+query.Encode(), nil))
		return strings.Join(preview.Warnings, "\n")
	}
	if got := warnings("writer", "t", "u"); !strings.HasSuffix(got, "under the new one: share=all") {
		t.Errorf("leaving the shared name: %q", got)
	}
	f.move(204, "t", "u")
	if got := warnings("writer", "u", "t"); !strings.HasSuffix(got, "begins: share=all") {
		t.Errorf("taking the shared name: %q", got)
	}
	if got := warnings("reader", "u", "t") + warnings("writer", "u", "v"); got != "" {
		t.Errorf("unexpected warnings: %q", got)
	}
}

func TestAmbiguousLabelReachesOnlyItsOwnTemporaryNames(t *testing.T) {
	t.Parallel()
	f := newSharingFixture(t, `forbid`+forReaders+`unless { resource.labels.contains("share") };`)
	f.move(400, "t", "u__dbt_tmp")
	rebuilds["dbt"](f, "id")

	f.doAs("writer", 204, "DELETE", pathOf("default", "table", "n.t"), nil)
	f.setShare("t", nil)
	f.doAs("writer", 400, "POST", ownPath+"/undrop", &management.Undrop{Kind: "table", Path: levels("n.t"), As: levels("n.t__dbt_backup")})
}

func TestNarrowShareDoesNotBecomeTheWiderOneOfAName(t *testing.T) {
	t.Parallel()
	f := newSharingFixture(t, permitShare+`permit (principal in Floeberg::Group::"hr", action, resource is Floeberg::Table)
		when { resource.labels.contains("share=hr") };`)
	f.drop("t")
	f.build("pay", "id")
	f.setShare("pay", "hr")
	f.move(400, "pay", "t")
	f.do(204, "POST", "/v1/default/tables/rename", renaming("n.pay", "n.t"))
}

func TestBackupIsRefusedIfOnlyAnOpeningLabelPermitsItsDrop(t *testing.T) {
	t.Parallel()
	f := newSharingFixture(t, `permit (principal, action == Floeberg::Action::"DropTable", resource) `+whenShared+`
		permit (principal, action in [Floeberg::Action::"Read", Floeberg::Action::"CreateTable", Floeberg::Action::"RenameTable"], resource);`)
	f.doAs("reader", 400, "POST", "/v1/default/tables/rename", renaming("n.t", "n.t__dbt_backup"))
}

func TestPrivateTableThatReturnsToASharedNameIsWarnedOf(t *testing.T) {
	t.Parallel()
	f := newSharingFixture(t, permitShare)
	f.build("u", "id")
	before := f.now()
	f.drop("u")
	f.build("u", "id")
	f.setShare("u", "all")
	if got := fmt.Sprint(f.preview("admin", "n.u", before, "").Steps); !strings.Contains(got, "begins: share=all") {
		t.Errorf("the preview of the undo lacks the warning: %s", got)
	}
	query := url.Values{"path": {"n" + wire.Separator + "gone"}, "to": {"n" + wire.Separator + "u"}, "dropped": {"true"}}
	if got := f.doAs("writer", 200, "GET", ownPath+"/grants/rename?"+query.Encode(), nil).Body.String(); !strings.Contains(got, "begins: share=all") {
		t.Errorf("the preview of a writer's undrop lacks the warning: %s", got)
	}
}

// The dropped table has a value that no policy tests. That value must not replace the one that hides the table today.
func TestUndropDoesNotEscapeALaterValue(t *testing.T) {
	t.Parallel()
	f := newSharingFixture(t, `permit`+forReaders+`unless { resource.labels.contains("share=none") };`)
	rebuilds["drop and create"](f, "id")
	f.setShare("t", "none")
	f.doAs("writer", 400, "POST", ownPath+"/undrop", &management.Undrop{Kind: "table", Path: levels("n.t"), As: levels("n.u")})
}
