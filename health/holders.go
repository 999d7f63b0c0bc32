package health

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/status"
)

// Trouble says what is wrong with a holder; nothing if all is well.
func Trouble(h status.HolderStatus) string {
	var parts []string
	switch {
	case h.Err != nil:
		parts = append(parts, fmt.Sprintf("%s; %s", Reason(h.Err), notShown(h.Shards)))
	case h.Scant:
		parts = append(parts, fmt.Sprintf("it has proved too few samples (%d of %s now): none of its %s counts", h.Proved,
			prose.Plural(h.Asked, "sample"), prose.Plural(int(h.Shards), "shard")))
	default:
		parts = lacks(h)
	}
	if h.State != "" && h.State != ledger.HolderOK {
		parts = append(parts, "audits rate it as "+string(h.State))
	}
	if len(parts) > 0 && h.Why != "" {
		parts = append(parts, h.Why)
	}
	return strings.Join(parts, "; ")
}

// lacks says what a holder that answers has not shown. Samples stand for the shards that it
// was not asked for.
func lacks(h status.HolderStatus) (parts []string) {
	sampled := int64(h.Asked) < h.Shards
	gone := h.Missing
	if sampled {
		gone -= int64(h.Unshown)
	}
	if gone > 0 {
		parts = append(parts, fmt.Sprintf("%d of %s are not there", gone, prose.Plural(int(h.Shards), "shard")))
	}
	if sampled && h.Unshown > 0 {
		parts = append(parts, fmt.Sprintf("%d of %s failed: about %d of its %d shards may be missing",
			h.Unshown, prose.Plural(h.Asked, "sample"), (h.Shards*int64(h.Unshown)+int64(h.Asked)-1)/int64(h.Asked), h.Shards))
	}
	if h.Skipped > 0 {
		parts = append(parts, fmt.Sprintf("it was too busy for %s; try again in a minute", prose.Plural(h.Skipped, "sample")))
	}
	if h.Partial && h.Doubted {
		parts = append(parts, "one of its volumes is missing or paused")
	}
	if h.Known > h.Missing {
		parts = append(parts, fmt.Sprintf("members have found %s missing", prose.Plural(int(h.Known), "shard")))
	}
	return parts
}

func notShown(shards int64) string {
	if shards == 1 {
		return "1 shard is unavailable"
	}
	return prose.Plural(int(shards), "shard") + " are unavailable"
}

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
