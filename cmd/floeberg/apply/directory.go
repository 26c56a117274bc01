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
		found, err := tomlFiles(path)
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

// tomlFiles returns the TOML files below a directory, skipping hidden files and directories. Unlike filepath.WalkDir it follows
// symbolic links, because skipping a linked directory could leave out a team's masks.
func tomlFiles(directory string) (files []string, _ error) {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		path := filepath.Join(directory, entry.Name())
		switch {
		case strings.HasPrefix(entry.Name(), "."):
		case isDirectory(path):
			below, err := tomlFiles(path)
			if err != nil {
				return nil, err
			}
			files = append(files, below...)
		case strings.EqualFold(filepath.Ext(path), ".toml"):
			files = append(files, path)
		}
	}
	return files, nil
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
