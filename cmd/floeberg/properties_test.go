package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
)

func TestPropertiesAreSetAndRemoved(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	for kind, name := range map[string]string{"namespace": "a", "table": "a.t"} {
		update := kind + " update " + name
		n.says(t, exitDone, update+" --property stays=1 --property goes=2", "stays", "goes")
		n.says(t, exitDone, update+" --property goes- --property list=x=1,y-")
		var shown struct{ Properties map[string]string }
		n.asJSON(t, &shown, kind, "show", name)
		if p := shown.Properties; p["stays"] != "1" || p["goes"] != "" || p["list"] != "x=1,y-" {
			t.Errorf("the %s has %v", kind, p)
		}
		n.says(t, exitUsage, update, "floeberg "+kind+" show "+name)
		n.says(t, exitUsage, update+" --property stays", "KEY-")
		n.says(t, exitFailed, update+"x --property k=v", "does not exist")
	}
	n.says(t, exitFailed, "table update a.t --property format-version=3", "nothing was changed")
	n.says(t, exitFailed, "table update a.t --property write.target-file-size-bytes=128MB", "nothing was changed", "number of bytes")
	n.says(t, exitFailed, "table update a.t --property history.expire.max-snapshot-age-ms=7d", "number of milliseconds")
	n.says(t, exitDone, "table update a.t --property write.target-file-size-bytes=134217728 --property our-delay-ms=short")
}

func TestViewIsRenamed(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.post(t, "/v1/default/namespaces/a/views", `{"name":"v","schema":`+ordersSchema+`,"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,
		"summary":{},"default-namespace":["a"],"representations":[{"type":"sql","dialect":"spark","sql":"SELECT 1"}]}}`)
	n.says(t, exitDone, "view rename a.v a.w", "renamed view a.v to a.w")
	n.says(t, exitDone, "view show a.w", "SELECT 1")
	n.says(t, exitFailed, "view show a.v", "renamed it to a.w")
}

func TestClientSettingsAreRemoved(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, step := range []struct {
		flags, warning      string
		defaults, overrides map[string]string
	}{
		{"--client-default a=1 --client-default b=2 --client-override c=", "", map[string]string{"a": "1", "b": "2"}, map[string]string{"c": ""}},
		{"--client-default a-", "", map[string]string{"b": "2"}, map[string]string{"c": ""}},
		{"--client-default d=4", "to keep b=2", map[string]string{"d": "4"}, map[string]string{"c": ""}},
		{"--client-default d- --client-override c-", "", map[string]string{}, map[string]string{}},
	} {
		_, stderr := n.run(t, exitDone, strings.Fields("warehouse update default "+step.flags)...)
		var got management.Warehouse
		n.asJSON(t, &got, "warehouse", "show", "default")
		if !cmp.Equal(got.ClientDefaults, step.defaults) || !cmp.Equal(got.ClientOverrides, step.overrides) ||
			!strings.Contains(stderr, step.warning) || step.warning == "" && strings.Contains(stderr, "to keep") {
			t.Errorf("%s: %v, %v, %q", step.flags, got.ClientDefaults, got.ClientOverrides, stderr)
		}
	}
}

func TestTableShowExplainsProperties(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	const hint = `did you mean "floeberg.erase-within"?`
	n.says(t, exitDone, "namespace create a --property floeberg.purge-on-drop=true --property floeberg.erase_within=30d", hint)
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table update a.t --property floeberg.erase_within=30d --property gc.enabled=false", hint)
	n.says(t, exitDone, "table show a.t", hint, "namespace a sets true, but gc.enabled is not true")
	n.says(t, exitDone, "table update a.t --property floeberg.erase_within- --property gc.enabled- --property floeberg.maintenance=off")
	n.says(t, exitDone, "namespace update a --property floeberg.erase-within=30d")
	n.says(t, exitDone, "table show a.t", "but floeberg.maintenance is off", "erasure")
	n.says(t, exitDone, "table update a.t --property floeberg.maintenance- --property floeberg.erase-within=off")
	stdout, stderr := n.run(t, exitDone, "table", "show", "a.t")
	for _, text := range []string{"erasure", "compact,expire", "sets true", "unknown and"} {
		if strings.Contains(stdout+stderr, text) {
			t.Errorf("%q in\n%s%s", text, stdout, stderr)
		}
	}
}
