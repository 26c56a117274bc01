// Command floeberg is a highly available Apache Iceberg REST catalog. The same binary runs the catalog's nodes, and provides the commands that
// operate them.
package main

import (
	"context"
	"os"

	"github.com/floeberg/floeberg/cmd/floeberg/rootcmd"
)

func main() {
	os.Exit(rootcmd.Run(context.Background(), currentBuild(), os.Args[1:], os.Stdout, os.Stderr))
}
