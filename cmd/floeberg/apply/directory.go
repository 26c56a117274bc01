package apply

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// expandDirectories replaces each directory by the TOML files below it.
func expandDirectories(paths []string) (files []string, _ error) {
	for _, path := range paths {
		if !isDirectory(path) {
			files = append(files, path)
			continue
		}
		found, err := directoryWalk{}.tomlFiles(path)
		if err != nil {
			return nil, err
		}
		if len(found) == 0 {
			return nil, fmt.Errorf("the directory %s has no .toml file: check the path", path)
		}
		files = append(files, found...)
	}
	return files, nil
}

// directoryWalk records the directories that a walk has entered, by their paths without symbolic links. The value is true once the walk
// has left the directory.
type directoryWalk map[string]bool

// tomlFiles returns the TOML files below a directory, skipping hidden files and directories. Unlike filepath.WalkDir it follows
// symbolic links, because skipping a linked directory could leave out a team's masks. It reads each directory once, and refuses a loop.
func (w directoryWalk) tomlFiles(directory string) (files []string, _ error) {
	resolved, err := resolvePath(directory)
	if err != nil {
		return nil, err
	}
	finished, entered := w[resolved]
	if finished {
		return nil, nil
	}
	if entered {
		return nil, fmt.Errorf("%s leads back to %s: remove the symbolic link that makes this loop", directory, resolved)
	}
	w[resolved] = false
	entries, err := os.ReadDir(directory)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		path := filepath.Join(directory, entry.Name())
		switch {
		case strings.HasPrefix(entry.Name(), "."):
		case isDirectory(path):
			below, err := w.tomlFiles(path)
			if err != nil {
				return nil, err
			}
			files = append(files, below...)
		case strings.EqualFold(filepath.Ext(path), ".toml"):
			files = append(files, path)
		}
	}
	w[resolved] = true
	return files, nil
}

// resolvePath returns an absolute path without symbolic links.
func resolvePath(path string) (string, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(absolute)
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
