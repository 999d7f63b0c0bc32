// Package seeded makes tests draw the same random values in every run, so that a failure
// means that the code has changed. Importing it fixes the seed of pgregory.net/rapid, on which
// it stands. The flag -rapid.seed chooses another seed, for rapid and for Seed.
package seeded

import (
	"flag"
	"testing"

	_ "pgregory.net/rapid" // defines the flag
)

const flagName = "rapid.seed"

//nolint:gochecknoinits // the default must be set before the testing package parses its flags
func init() {
	if f := flag.Lookup(flagName); f.Value.String() == "0" {
		if err := f.Value.Set("1"); err != nil {
			panic(err)
		}
	}
}

// Seed returns the seed of this run, for tests with their own random source, and logs it.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := flag.Lookup(flagName).Value.(flag.Getter).Get().(uint64)
	t.Logf("-%s %d", flagName, seed)
	return seed
}
