package machine

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// hierarchies maps each cgroup hierarchy that systemd uses to its possible mount points. The keys are the names in /proc/self/cgroup.
var hierarchies = map[string][]string{
	"":             {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"},
	"name=systemd": {"/sys/fs/cgroup/systemd"},
}

// createGroups creates control groups for one machine, below those of the test. If machines shared their groups, stopping a service on one machine
// would also kill it on the other machines.
func createGroups() (groups []string, err error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	name := "floeberg-test-" + rand.Text()
	for line := range strings.Lines(string(own)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		for _, mount := range hierarchies[fields[1]] {
			if _, err := os.Stat(filepath.Join(mount, fields[2], "cgroup.procs")); err != nil {
				continue
			}
			group := filepath.Join(mount, fields[2], name)
			if err := os.Mkdir(group, 0o755); err != nil {
				return nil, errors.Join(err, removeGroups(groups))
			}
			groups = append(groups, group)
		}
	}
	if len(groups) == 0 {
		return nil, errors.New("systemd needs control groups in /sys/fs/cgroup")
	}
	return groups, nil
}

// removeGroups removes control groups with their children. It fails while any of these groups still has a process.
func removeGroups(groups []string) error {
	for _, group := range groups {
		entries, err := os.ReadDir(group)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		var children []string
		for _, entry := range entries {
			if entry.IsDir() {
				children = append(children, filepath.Join(group, entry.Name()))
			}
		}
		if err := errors.Join(err, removeGroups(children), os.Remove(group)); err != nil {
			return err
		}
	}
	return nil
}
