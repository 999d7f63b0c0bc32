// Holdfast-lab has the benchmarks, the simulation and the soak test of holdfast. No release contains it.
package main

import (
	"os"

	"holdfast/cmd/holdfast-lab/lab"
)

func main() {
	os.Exit(lab.Main())
}
