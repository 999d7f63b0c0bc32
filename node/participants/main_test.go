//go:build slow

package participants

import (
	"os"
	"testing"

	"holdfast/internal/dev/leaktest"
)

func TestMain(m *testing.M) { os.Exit(leaktest.Run(m)) }
