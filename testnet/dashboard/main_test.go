//go:build slow

package dashboard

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

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
