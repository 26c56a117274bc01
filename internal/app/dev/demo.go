package dev

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/floeberg/floeberg/internal/app/dev/demo"
)

// awaitDemo loads the demo. stopped is true if a signal arrived before the demo was loaded.
func (c *cluster) awaitDemo(ctx context.Context, signals <-chan os.Signal) (stopped bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c.out.printf("Writing the demo's tables …")
	done := make(chan struct{})
	go func() {
		defer close(done)
		err = c.loadDemo(ctx)
	}()
	select {
	case <-done:
		return false, err
	case <-signals:
		cancel()
		<-done // A late file would create the temporary directory again.
		return true, nil
	}
}

// loadDemo fills the cluster with the demo's data. It then saves the demo's API keys, so that every run can print them at startup.
func (c *cluster) loadDemo(ctx context.Context) error {
	var urls []string
	for _, n := range c.nodes {
		urls = append(urls, n.url)
	}
	keys, err := demo.Load(ctx, urls, c.folder.key)
	if err != nil {
		return fmt.Errorf("loading the demo: %w", err)
	}
	saved, err := json.Marshal(keys)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(c.folder.dir, demoFile), saved, 0o600)
}

// describeDemo prints the demo's keys, or the reason why the cluster has no demo.
func (c *cluster) describeDemo(b *strings.Builder) {
	var keys demo.Keys
	if saved, err := os.ReadFile(filepath.Join(c.folder.dir, demoFile)); err != nil || json.Unmarshal(saved, &keys) != nil {
		b.WriteString("\nThis cluster has run before, so --demo added nothing. For the whole demo, choose a new --dir.\n")
		return
	}
	b.WriteString("\nThe demo's tables are in the namespaces shop, web and reports. To try other roles, sign in with:\n\n")
	fmt.Fprintf(b, "  Owner key:    %s\n  Analyst key:  %s\n", keys.Owner, keys.Analyst)
}
