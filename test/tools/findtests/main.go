// Findtests finds the tests of a make target. Run it in the root of the module.
//
//	findtests tagged [-with TAG,...] [-except 'DIR...'] TAG [DIR...]
//
// prints the arguments for go test that run only the tests which a build tag adds. With -tags alone, go test would also
// run the untagged tests of each package.
//
//	findtests affected FILE...
//
// prints the packages whose untagged tests depend on the files. Each line is a group, and the nearest group comes first.
//
//	findtests check TAG...
//
// fails unless each test file belongs to a target. The arguments are the build tags of all targets.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
)

var errUsage = errors.New("wrong arguments: see go doc ./test/tools/findtests")

func main() {
	err := run(os.Args[1:], os.Stdout, os.Stderr)
	if err != nil {
		fmt.Fprintln(os.Stderr, "findtests:", err)
		os.Exit(1)
	}
}

func run(args []string, stdout, stderr io.Writer) error {
	if len(args) == 0 {
		return errUsage
	}
	files, err := readTestFiles()
	if err != nil {
		return err
	}
	switch args[0] {
	case "tagged":
		return printTagged(files, args[1:], stdout)
	case "affected":
		return printAffected(files, args[1:], stdout, stderr)
	case "check":
		return checkTargets(files, args[1:])
	}
	return errUsage
}
