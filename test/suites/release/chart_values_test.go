//go:build release

package release

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestChartPlatformValues sets chart values such as annotations and affinity, and counts how often each value appears in the manifest. If a
// value applies to both nodes and workers, it must appear twice.
func TestChartPlatformValues(t *testing.T) {
	manifest, _ := render(t, append(platformValues, "workers.count=1")...)
	for text, want := range map[string]int{
		"type: LoadBalancer": 1, "nodePort: 30181": 1, "scheme: internal": 1, "podAntiAffinity:": 1,
		"team: data": 2, `priorityClassName: "high"`: 2, "name: NO_PROXY": 2, "key: disk": 2,
	} {
		if got := strings.Count(manifest, text); got != want {
			t.Errorf("the manifest has %q %d times, want %d", text, got, want)
		}
	}
	again, _ := render(t, append(platformValues, "workers.count=1")...)
	if again != manifest {
		t.Error("the same values give another manifest")
	}
	own, _ := render(t, "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey=rack")
	if !strings.Contains(own, "topologyKey: rack") || strings.Contains(own, "preferredDuringScheduling") {
		t.Errorf("the user's podAntiAffinity does not replace the default:\n%s", own)
	}
}

var platformValues = []string{
	"service.type=LoadBalancer", "service.nodePort=30181", "service.annotations.scheme=internal",
	"podAnnotations.team=data", "priorityClassName=high", "extraEnv[0].name=NO_PROXY", "extraEnv[0].value=.svc",
	"affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].key=disk",
	"affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].operator=Exists",
}

// TestChartKeepsItsRequests checks that the pods request no more resources than with earlier charts. After an upgrade, a larger request might not
// fit on the pod's machine, and a pod with a local volume can't move to another machine.
func TestChartKeepsItsRequests(t *testing.T) {
	manifest, _ := render(t)
	words := strings.Join(strings.Fields(manifest), " ")
	if !strings.Contains(words, "requests: cpu: 250m memory: 256Mi") || strings.Contains(words, "requiredDuringScheduling") {
		t.Errorf("the pods need more than those of earlier charts:\n%s", manifest)
	}
}

func TestChartAsDependency(t *testing.T) {
	binary, parent := helmBinary(t), t.TempDir()
	const chart = `{apiVersion: v2, name: platform, version: 1.0.0, dependencies: [{name: floeberg, version: "*", condition: floeberg.enabled}]}`
	if err := os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte(chart), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, parent, binary, "package", filepath.Join(moduleRoot(t), chartFolder), "--destination", "charts")
	for values, want := range map[string]bool{
		"floeberg.enabled=false": false,
		"floeberg.enabled=true,floeberg." + strings.Join(needed, ",floeberg."): true,
	} {
		manifest := run(t, parent, binary, "template", chartRelease, ".", "--set", values)
		if strings.Contains(manifest, "kind: StatefulSet") != want {
			t.Errorf("%s gives:\n%s", values, manifest)
		}
	}
}
