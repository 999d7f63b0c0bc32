package logship

import (
	"os"
	"testing"

	"holdfast/internal/dev/effort"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}
