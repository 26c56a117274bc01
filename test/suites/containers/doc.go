// Package containers tests the image, the Compose file and the chart on real Docker, Podman and Kubernetes. `make containers` runs it.
package containers
