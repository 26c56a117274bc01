package dev

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

// snippet is a complete Python script.
const snippet = `import pyarrow as pa
from pyiceberg.catalog import load_catalog

catalog = load_catalog(
    "floeberg",
    **{
        "type": "rest",
        "uri": "%s",
        "warehouse": "default",
        "token": "%s",
    },
)
catalog.create_namespace_if_not_exists("demo")
rows = pa.table({"id": [1, 2, 3], "name": ["pancake", "brash", "growler"]})
table = catalog.create_table_if_not_exists("demo.floes", schema=rows.schema)
table.append(rows)
print(table.scan().to_arrow().to_pylist())
`

// banner prints how to use the cluster, and writes the snippet to a file.
func (c *cluster) banner() error {
	url := "http://" + c.folder.HTTP
	code := fmt.Sprintf(snippet, url, c.folder.key)
	path := filepath.Join(c.folder.dir, snippetFile)
	if err := os.WriteFile(path, []byte(code), 0o600); err != nil {
		return fmt.Errorf("writing the snippet: %w", err)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\nThe catalog is at %s, also while a node is down. To use it, paste into another terminal:\n", url)
	fmt.Fprintf(&b, "\nexport FLOEBERG_ADDR=%s FLOEBERG_KEY=%s\n", url, c.folder.key)
	fmt.Fprintf(&b, "\nTo test a failure, kill a node. It restarts after %s.\n", c.opts.RestartAfter)
	for _, n := range c.nodes {
		fmt.Fprintf(&b, "  %s  %s   kill -9 %d   log: %s\n", n.id, n.url, n.process().pid, n.logFile)
	}
	settings := c.folder.settings(c.opts.Settings)
	fmt.Fprintf(&b, "\nConsole:    %s/ui/\n", url)
	fmt.Fprintf(&b, "Admin key:  %s\n", c.folder.key)
	fmt.Fprintf(&b, "Warehouse:  %s\n", settings["warehouse"])
	fmt.Fprintf(&b, "Backups:    %s\n", cmp.Or(settings["backup-store"], "none"))
	fmt.Fprintf(&b, "PyIceberg:  python %s\n", usertext.ShellWord(path))
	if c.opts.Demo {
		c.describeDemo(&b)
	}
	if c.folder.temporary {
		fmt.Fprintf(&b, "\nCtrl-C stops the nodes and deletes the tables and backups in %s.\n", c.folder.dir)
		fmt.Fprintf(&b, "To keep them, run %s dev --dir DIR instead.\n\n", usertext.ShellWord(c.opts.Binary))
	} else {
		b.WriteString("\nCtrl-C stops the nodes.\n\n")
	}
	_, err := fmt.Fprint(c.opts.Out, b.String())
	return err
}
