//go:build slow

package succession

import (
	"os"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/leaktest"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(leaktest.Run(m))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
