//go:build slow

package fromcopy

import (
	"errors"
	"testing"

	"holdfast/cmd/holdfast/exit"
	"holdfast/offsite/remote"
)

func TestUnfitKeysHaveHintsOfTheirOwn(t *testing.T) {
	for err, hint := range map[error]string{
		remote.ErrSession: hintSession,
		errors.Join(remote.ErrRefused, remote.ErrMasterKey): hintMasterKey,
	} {
		if got := exit.Explain(ExplainProvider(err)); got.Exit != exit.NoRight || got.Hint.String() != hint {
			t.Errorf("%v: %#v", err, got)
		}
	}
}
