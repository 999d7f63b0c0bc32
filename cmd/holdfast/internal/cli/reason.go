package cli

import (
	"context"
	"errors"

	"holdfast/internal/format/prose"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
)

// Reason says in a few words why a shard is not good.
func Reason(err error) string {
	for _, r := range []struct {
		err  error
		text string
	}{
		{shardrpc.ErrNotFound, "does not have it"},
		{shardrpc.ErrPaused, "its volume is not there"},
		{shardrpc.ErrLied, "sends wrong bytes"},
		{shardrpc.ErrCorrupt, "its copy is corrupt"},
		{p2p.ErrUnreachable, "out of reach"},
		{context.DeadlineExceeded, "does not answer"},
	} {
		if errors.Is(err, r.err) {
			return r.text
		}
	}
	return prose.Cut(prose.OneLine(err.Error()), 160)
}
