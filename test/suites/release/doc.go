// Package release tests the version of the program, the archives, the packages and the Helm chart.
package release
