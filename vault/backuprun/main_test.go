//go:build slow

package backuprun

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
