package main

import (
	"errors"
	"fmt"
	"strings"
)

// isLongPart reports whether a build tag names a part of make long.
func isLongPart(tag string) bool { return strings.HasPrefix(tag, "long_") }

// checkTargets returns an error for each test file that does not belong to a make target; see test/README.md.
func checkTargets(files []testFile, tags []string) error {
	var problems []error
	for _, f := range files {
		problems = append(problems, checkFile(f, tags))
	}
	for _, tag := range tags {
		buildTags := []string{tag}
		if isLongPart(tag) {
			buildTags = tags
		}
		_, err := selectTests(files, tag, buildTags)
		problems = append(problems, err)
	}
	return errors.Join(problems...)
}

func checkFile(f testFile, tags []string) error {
	var targets, longParts int
	if f.compiledWith() {
		targets++
	}
	for _, tag := range tags {
		if !f.addedBy(tag) {
			continue
		}
		if isLongPart(tag) {
			longParts++
		} else {
			targets++
		}
	}
	runsAgainAtSameSize := targets > 0 && longParts > 0 && !f.hasLongForm
	runsTwice := targets > 1 || longParts > 1 || runsAgainAtSameSize
	switch {
	case targets+longParts == 0:
		return fmt.Errorf("%s: no target runs it: check its build tags (test/README.md)", f.path)
	case runsTwice && len(f.tests) > 0:
		return fmt.Errorf("%s: two targets run its tests: keep one build tag, and move shared code to a file without tests", f.path)
	case f.hasLongForm && longParts == 0:
		return fmt.Errorf("%s: no target runs its full size: add the build tag of a part of make long (test/README.md)", f.path)
	}
	return nil
}
