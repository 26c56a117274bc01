package config

import "strings"

// kubernetesNode returns the machine that runs this pod, or "" outside Kubernetes. The Helm chart sets the variable.
// It is not a setting, because an older image refuses unknown settings.
func kubernetesNode(environ []string) string {
	for _, pair := range environ {
		name, found := strings.CutPrefix(pair, "KUBERNETES_NODE_NAME=")
		if found {
			return name
		}
	}
	return ""
}
