package main

import (
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
)

// selection has the packages and the test names for one call of go test.
type selection struct{ dirs, tests []string }

func printTagged(files []testFile, args []string, stdout io.Writer) error {
	flags := flag.NewFlagSet("tagged", flag.ContinueOnError)
	with := flags.String("with", "", "more build tags, whose files are compiled but whose tests don't run")
	except := flags.String("except", "", "directories to leave out")
	err := flags.Parse(args)
	if err != nil || flags.NArg() == 0 {
		return errUsage
	}
	tag, dirs := flags.Arg(0), flags.Args()[1:]
	tags := []string{tag}
	if *with != "" {
		tags = append(tags, strings.Split(*with, ",")...)
	}
	files = slices.DeleteFunc(files, func(f testFile) bool {
		wanted := len(dirs) == 0 || slices.Contains(dirs, f.dir())
		return !wanted || slices.Contains(strings.Fields(*except), f.dir())
	})
	// The packages run in the order of the arguments.
	slices.SortStableFunc(files, func(a, b testFile) int { return slices.Index(dirs, a.dir()) - slices.Index(dirs, b.dir()) })

	selected, err := selectTests(files, tag, tags)
	if err != nil {
		return err
	}
	if len(selected.tests) == 0 {
		return fmt.Errorf("no test has the build tag %s", tag)
	}
	_, err = fmt.Fprintf(stdout, "-tags %s -run ^(%s)$ %s\n", strings.Join(tags, ","), strings.Join(selected.tests, "|"), strings.Join(selected.dirs, " "))
	return err
}

// selectTests returns the tests that a build tag adds. It returns an error if one of them has the same name as another test
// that is compiled with buildTags. That test would run too, because all packages share one -run flag.
func selectTests(files []testFile, tag string, buildTags []string) (selection, error) {
	var selected selection
	for _, f := range files {
		if !f.addedBy(tag) || len(f.tests) == 0 {
			continue
		}
		selected.tests = append(selected.tests, f.tests...)
		if !slices.Contains(selected.dirs, f.dir()) {
			selected.dirs = append(selected.dirs, f.dir())
		}
	}
	for _, f := range files {
		if f.addedBy(tag) || !f.compiledWith(buildTags...) || !slices.Contains(selected.dirs, f.dir()) {
			continue
		}
		for _, name := range f.tests {
			if slices.Contains(selected.tests, name) {
				return selected, fmt.Errorf("%s: %s would run twice, because a test with the tag %s has the same name: rename one", f.path, name, tag)
			}
		}
	}
	return selected, nil
}
