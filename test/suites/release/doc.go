// Package release tests the version of the binary, the archives, the packages and the Helm chart.
package release
