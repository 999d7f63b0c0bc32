package upkeep

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// askAtLeast is the longest time between two questions about a closed log's segment.
const askAtLeast = 10 * time.Minute

// Closed says that a log of a vault was closed, so its commit is probably near.
func (k *LogKeeper) Closed(vault ident.CID) {
	k.with(vault, func(s *state) { s.asking = pause{k.Now(), LogsEvery / 2} })
}

// Cover turns the closed logs whose segments are certified into stubs.
func (k *LogKeeper) Cover(ctx context.Context) error {
	return k.each(ctx, "closed logs are kept for now", slog.LevelInfo, k.cover)
}

func (k *LogKeeper) cover(ctx context.Context, vault ident.CID) error {
	var due bool
	k.with(vault, func(s *state) { due = s.asking.over(k.Now(), askAtLeast) })
	if !due {
		return nil
	}
	var unsure []ident.CID
	err := k.Volume.Use(ctx, func(p *volume.Stores) error {
		err := p.CoverLogs(ctx, vault, p.Certified)
		for _, c := range p.Logs.Pending(vault) {
			unsure = append(unsure, c.Shard.Segment)
		}
		return err
	})
	if err != nil || len(unsure) == 0 {
		return err
	}
	certified, err := k.ask(ctx, vault, unsure)
	if err != nil {
		return err
	}
	return k.Volume.Use(ctx, func(p *volume.Stores) error {
		return p.CoverLogs(ctx, vault, func(_, segment ident.CID) bool { return certified[segment] })
	})
}

// ask returns the segments that an honest member knows as certified.
//
// SPEC: by the node's own ledger, or by the word of l+1 members
func (k *LogKeeper) ask(ctx context.Context, vault ident.CID, segments []ident.CID) (map[ident.CID]bool, error) {
	chain, err := k.Charters.Newest(ctx, vault)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(segments, ident.CID.Compare)
	certified, needed := map[ident.CID]bool{}, min(chain.Liars()+1, len(chain.Current().Members))
	for some := range slices.Chunk(slices.Compact(segments), ledger.MaxStates) {
		verdicts, err := members.AskSegments(ctx, k.Charters.Witnesses, k.Log, chain.Current(), some)
		if err != nil {
			return nil, err
		}
		for segment, v := range verdicts {
			certified[segment] = v.Certified >= needed
		}
	}
	return certified, nil
}
