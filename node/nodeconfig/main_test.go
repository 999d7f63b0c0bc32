//go:build slow

package nodeconfig

import (
	"os"
	"testing"

	"holdfast/internal/dev/leaktest"
)

func TestMain(m *testing.M) { os.Exit(leaktest.Run(m)) }

func must(t interface{ Fatal(...any) }, err error) {
	if err != nil {
		t.Fatal(err)
	}
}
