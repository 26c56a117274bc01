// Command releases builds the released binaries that the tests need, unless they are already installed.
package main

import (
	"fmt"
	"os"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

func main() {
	for _, release := range cluster.Releases {
		binary, err := release.Binary()
		if err != nil {
			fmt.Fprintln(os.Stderr, "releases:", err)
			os.Exit(1)
		}
		fmt.Println(binary)
	}
}
