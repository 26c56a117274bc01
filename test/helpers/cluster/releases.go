package cluster

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Release is a released binary, which is built from the checkout's history.
type Release struct {
	// Number is the release number that users see. Commit is the Git commit that the release is built from.
	Number, Commit string
	// Version is the newest format version of Raft commands that the release supports.
	Version uint32
	// Binary returns the path of the release's binary.
	Binary func() (string, error)
}

// These are the past releases. Every later release must be able to open the data directory of a past release. It must also be able to replace
// the last release in a cluster, one node at a time.
var (
	FirstRelease   = newRelease("0.1", "5c24079", 1)
	SecondRelease  = newRelease("0.2", "3241406", 2)
	ThirdRelease   = newRelease("0.3", "d302c88e", 4)
	FourthRelease  = newRelease("0.4", "97f1e9a3", 5)
	FifthRelease   = newRelease("0.5", "aedcf0fd", 6)
	SixthRelease   = newRelease("0.6", "ab2034ea", 7)
	SeventhRelease = newRelease("0.7", "ae98b5d8", 8)
	EighthRelease  = newRelease("0.8", "5ce88313", 8)
	LastRelease    = newRelease("0.9", "05ac57a5", 9)
	Releases       = []Release{FirstRelease, SecondRelease, ThirdRelease, FourthRelease, FifthRelease, SixthRelease, SeventhRelease, EighthRelease, LastRelease}
)

func newRelease(number, commit string, version uint32) Release {
	return Release{number, commit, version, sync.OnceValues(func() (string, error) { return buildCommit(commit) })}
}

// DelaysPurges reports whether the release gives a new warehouse a purge delay. A test that waits for its purges needs Options.PurgeAtOnce.
func (r Release) DelaysPurges() bool { return r.Version > EighthRelease.Version }

// Maintenance returns the maintenance that the release gives a new warehouse.
func (r Release) Maintenance() string {
	if r.Number == "0.9" {
		return "all"
	}
	return "off"
}

// flagsFor returns a node's arguments with the names that a binary knows. Before release 0.5, the flags --backup-* were --snapshot-*.
func flagsFor(binary string, args []string) []string {
	i := slices.IndexFunc(Releases, func(r Release) bool { return strings.Contains(filepath.Base(binary), r.Commit) })
	if i < 0 || Releases[i].Version >= FifthRelease.Version {
		return args
	}
	renamed := slices.Clone(args)
	for j, arg := range args {
		if rest, ok := strings.CutPrefix(arg, "--backup-"); ok {
			renamed[j] = "--snapshot-" + rest
		}
	}
	return renamed
}

// FindRelease returns the release with the given number.
func FindRelease(number string) (Release, error) {
	var known []string
	for _, r := range Releases {
		if r.Number == number {
			return r, nil
		}
		known = append(known, r.Number)
	}
	return Release{}, fmt.Errorf("%s is not a release: use one of %s", number, strings.Join(known, ", "))
}

// MustBinary is like Binary, but fails the test on an error.
func (r Release) MustBinary(t testing.TB) string {
	t.Helper()
	binary, err := r.Binary()
	if err != nil {
		t.Fatal(err)
	}
	return binary
}
