// Package seed makes property tests check the same cases in each run. Tests that use rapid import it for this side effect. The flag -rapid.seed
// chooses other cases.
package seed

import (
	"flag"

	_ "pgregory.net/rapid" // defines the flag
)

func init() {
	if err := flag.Set("rapid.seed", "20261224"); err != nil {
		panic(err)
	}
}
