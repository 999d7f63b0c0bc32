//go:build slow

package exit

import (
	"testing"

	"holdfast/internal/errkind"
)

func TestEveryKindOfErrorHasItsExit(t *testing.T) {
	for _, kind := range errkind.All() {
		if got := Explain(errkind.New(kind, "without a hint")).Exit; got.Code != kind.Code {
			t.Errorf("%q has the code %d, and exit %d", kind, kind.Code, got.Code)
		}
	}
}
