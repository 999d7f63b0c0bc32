//go:build slow

package commits

import (
	"context"
	"errors"
	"testing"

	"holdfast/internal/wire"
	"holdfast/snapshot"
)

// Package tablestore passes over a malformed commit, and stops at any other error.
func TestACommitOfAnyContentIsGarbage(t *testing.T) {
	type versioned struct {
		V int64 `cbor:"v"`
	}
	for _, content := range [][]byte{wire.MustEncode(versioned{99}), make([]byte, snapshot.MaxSnapshot+1)} {
		if _, err := snapshot.ParseSnapshot(content); !errors.Is(asGarbage(err), wire.ErrMalformed) {
			t.Errorf("%v is no garbage", err)
		}
	}
	if errors.Is(asGarbage(context.DeadlineExceeded), wire.ErrMalformed) {
		t.Error("a commit that could not be fetched is garbage")
	}
}
