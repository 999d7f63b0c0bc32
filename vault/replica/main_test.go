package replica

import (
	"os"
	"testing"

	"holdfast/internal/effort"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}
