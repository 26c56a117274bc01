package apply_test

import (
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

const applyCIHeading = "## In CI"

// applyRepository is a repository that is set up as docs/apply.md says.
type applyRepository struct {
	dir, binDir   string
	review, admin *testServer
}

func newApplyRepository(t *testing.T, n *testServer) *applyRepository {
	t.Helper()
	r := &applyRepository{dir: t.TempDir(), binDir: t.TempDir()}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, r.binDir+"/floeberg"); err != nil {
		t.Fatal(err)
	}
	output := r.shell(t, clitest.ExitDone, manual.Blocks(t, "apply.md", applyCIHeading)[0].Text, "FLOEBERG_ADDR="+n.URL, "FLOEBERG_KEY="+n.Key)
	keys := regexp.MustCompile(`fb_\S{16,}`).FindAllString(output, -1)
	if len(keys) != 2 {
		t.Fatalf("want two keys:\n%s", output)
	}
	r.review = n.withKey(keys[0])
	r.admin = n.withKey(keys[1])
	return r
}

// shell runs a script with the default shell of GitHub Actions.
func (r *applyRepository) shell(t *testing.T, code int, script string, env ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-e", "-c", script)
	cmd.Dir = r.dir
	cmd.Env = append(os.Environ(), clitest.AsBinaryEnv+"=1", "PATH="+r.binDir+":"+os.Getenv("PATH"))
	cmd.Env = append(cmd.Env, env...)
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%s: %v, want exit code %d:\n%s", script, err, code, output)
	}
	return string(output)
}

// trigger simulates a GitHub Actions event. It runs the steps that the workflow in docs/apply.md has for that event, and returns their log.
func (r *applyRepository) trigger(t *testing.T, event string, code int) (log string) {
	t.Helper()
	var workflow struct {
		Env  map[string]string
		Jobs map[string]struct {
			If    string
			Steps []struct {
				Run string
				Env map[string]string
			}
		}
	}
	values := []string{"https://catalog.example.com", r.review.URL, "${{ secrets.REVIEW_KEY }}", r.review.Key}
	if event == "push" {
		values = append(values, "${{ secrets.APPLY_KEY }}", r.admin.Key)
	}
	text := strings.NewReplacer(values...).Replace(manual.Blocks(t, "apply.md", applyCIHeading)[1].Text)
	if err := yaml.Unmarshal([]byte(text), &workflow); err != nil {
		t.Fatal(err)
	}
	if workflow.Env["FLOEBERG_ADDR"] != r.review.URL {
		t.Fatalf("the workflow does not use the test's node: %v", workflow.Env)
	}
	for _, job := range workflow.Jobs {
		for _, step := range job.Steps {
			if job.If == "github.event_name == '"+event+"'" && step.Run != "" {
				log += r.shell(t, code, step.Run, "FLOEBERG_ADDR="+workflow.Env["FLOEBERG_ADDR"], "FLOEBERG_KEY="+step.Env["FLOEBERG_KEY"])
			}
		}
	}
	if log == "" {
		t.Fatalf("the workflow does nothing on %s", event)
	}
	return log
}

func TestApplyWorkflowOfTheManual(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	r := newApplyRepository(t, n)
	n.RunAll(t, "namespace create sales", "key create dashboards")
	n.createContacts(t, "sales", "orders")
	review := func(sections string) {
		t.Helper()
		saveAs(t, r.dir+"/lake/sales.toml", sections+"\n[end]\n")
		saveAs(t, r.dir+"/lake/plan-id", printedPlanID(t, r.trigger(t, "pull_request", clitest.ExitFailed))+"\n")
		r.trigger(t, "pull_request", clitest.ExitDone)
	}
	const file = salesSection + "masks = [{column = 'email', for = ['key:dashboards']}]\n" + ordersSection + "read = ['key:dashboards']\n"
	review(file)
	n.RunAll(t, "mask create sales.orders --column region")
	before := n.exported(t)
	r.trigger(t, "push", clitest.ExitFailed)
	if after := n.exported(t); after != before {
		t.Fatalf("an outdated plan has changed the cluster:\n%s", after)
	}

	review(file + "[table.default.'sales.future']\nread = ['group:bi']")
	r.trigger(t, "push", clitest.ExitDone)
	n.apply(t, clitest.ExitDone, file, "--prune --dry-run", "no changes")
	r.trigger(t, "push", clitest.ExitDone)
	r.trigger(t, "pull_request", clitest.ExitDone)

	for _, route := range []string{"", "/credentials"} {
		code, body := clitest.Request(t, r.review.Key, http.MethodGet, n.URL+"/v1/default/namespaces/sales/tables/orders"+route, "")
		if code != http.StatusNotFound && code != http.StatusForbidden {
			t.Errorf("the review key reads the table: %d %s", code, body)
		}
	}
	for _, line := range []string{"grant read sales --to group:review", "mask drop sales --column email", "mask create sales --column region"} {
		r.review.prints(t, clitest.ExitFailed, line, "ManageGrants")
	}
}

func TestApplyPlansAlikeWithTheReviewKey(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startServer(t, "warehouse-locations", "file://"+dir)
	review := newApplyRepository(t, n).review.unchanging(t)
	n.RunAll(t, "namespace create sales", "key create etl")
	n.createContacts(t, "sales", "orders")
	n.Post(t, "/v1/default/namespaces/sales/views", `{"name":"recent","properties":{},
		"schema":{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"email","type":"string","required":false}]},
		"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,"summary":{},"default-namespace":[],
		"representations":[{"type":"sql","dialect":"trino","sql":"SELECT email FROM sales.orders"}]}}`)
	const masked = "read = ['key:etl']\nmasks = [{column = 'email', except = ['key:etl']}]\n"
	for _, file := range []string{
		ordersSection + masked + "[table.default.'sales.recent']\n" + masked,
		inlinePolicies(warehouseSection, permitGuests) + "purge-delay = '7d'\n" + salesSection + "properties.gc.enabled = false",
		strings.Replace(n.exported(t), `@id("review")`, `@id("pull-requests")`, 1),
		"[warehouse.lake]\nroot = '" + dir + "/lake'\n[namespace.lake.hr]\n" + masked + "[namespace.default.hr]\n" + masked,
	} {
		stdout, stderr := review.Run(t, exitDiffers, "apply", lakeFile(t, file), "--prune", "--dry-run")
		if strings.Contains(stdout, "Waiting") || strings.Contains(stderr, "does not exist") {
			t.Errorf("the plan takes a hidden table for absent:\n%s%s", stdout, stderr)
		}
		n.apply(t, clitest.ExitDone, file, "--prune --expect "+printedPlanID(t, stderr))
		review.apply(t, clitest.ExitDone, file, "--prune --dry-run", "no changes")
	}
	review.apply(t, clitest.ExitFailed, warehouseSection+"allow-locations = ['/more']\n[namespace.default.hr]", "--prune --dry-run", "two applies")
	n.apply(t, clitest.ExitFailed, inlinePolicies("[cluster]", permitGuests), "--dry-run", "your own permission")
}
