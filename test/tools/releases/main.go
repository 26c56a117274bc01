// Command releases builds the binary of the last release, unless it is already installed. The long tests build the older ones.
package main

import (
	"fmt"
	"os"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

func main() {
	binary, err := cluster.LastRelease.Binary()
	if err != nil {
		fmt.Fprintln(os.Stderr, "releases:", err)
		os.Exit(1)
	}
	fmt.Println(binary)
}
