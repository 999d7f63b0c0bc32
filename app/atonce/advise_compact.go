package atonce

import (
	"context"
	"fmt"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/vault/carry"
	"holdfast/vault/carry/compact"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
)

// This file holds when compact is the next command, and with which limit.

// Values of compact --max-unused, in percent.
const (
	DefaultMaxUnused = 50
	leastMaxUnused   = 100 * compact.LeastUnused
)

// repackable advises a compaction that gains something and has room. The lowest limit finds all that any limit would.
// The default is preferred, since it copies less. The higher limits need the least room.
func (v *adviser) repackable(ctx context.Context) (bool, error) {
	widest, err := compact.New(v.Measuring(ctx), v.session, compact.LeastUnused)
	if err != nil {
		return false, err
	}
	if advised, err := v.unreleased(ctx, widest); advised || err != nil {
		return advised, err
	}
	v.noteBlocked(widest)
	if widest.Freed() < worthFreeing {
		return false, nil
	}
	if waits, err := v.noteRetention(ctx, widest); waits || err != nil {
		return false, err
	}
	for _, limit := range []int{DefaultMaxUnused, leastMaxUnused, 75, 90} {
		gain := widest.GainWith(ctx, v.session, float64(limit)/100)
		if gain.Freed() >= worthFreeing && v.lackOfRoom(gain.Send) == "" {
			v.say("%s; next: %v", mixedText(gain), v.withKit(compactArgs(limit)...))
			return true, nil
		}
	}
	v.obstacles = append(v.obstacles, remedy.Stepf("%s; separating them first needs %s; delete other files there, or a whole backup; next: %v",
		mixedText(widest.Gain), v.lackOfRoom(widest.Send), remedy.Command{"store", "free"}))
	return false, nil
}

func compactArgs(percent int) []string {
	if percent == DefaultMaxUnused {
		return []string{"compact", "--now"}
	}
	return []string{"compact", "--now", "--max-unused", fmt.Sprintf("%d%%", percent)}
}

func mixedText(g compact.Gain) string {
	return "about " + prose.FormatSize(g.Freed()) + " of deleted data is stored together with data that stays"
}

// unreleased advises to delete what several deleted snapshots have shared, if their trash has emptied by itself.
func (v *adviser) unreleased(ctx context.Context, p *compact.Plan) (bool, error) {
	pending, err := p.Pending(ctx, v.session)
	if err != nil || pending.Bytes < worthFreeing {
		return false, err
	}
	cases, err := v.session.Requests.CurrentCases(ctx)
	if _, found := requests.Leftover(cases); err != nil || !found {
		v.obstacles = append(v.obstacles, remedy.Stepf("%s of deleted backups goes with the next deletion", prose.FormatSize(pending.Bytes)))
		return false, err
	}
	v.say("deleted backups still take %s; to move that to the trash: %v; then %v",
		prose.FormatSize(pending.Bytes), remedy.Command{"release", "run"}, v.withKit("store", "free"))
	return true, nil
}

// noteBlocked notes the deleted data that no compaction on this machine can free.
func (v *adviser) noteBlocked(p *compact.Plan) {
	blocked := p.With(carry.Holds, carry.Unknown)
	for _, st := range blocked[:min(len(blocked), MostListed)] {
		v.obstacles = append(v.obstacles, remedy.Stepf("snapshot %.8s may keep deleted data: %s", st.Snapshot.ID(), prose.OneLine(st.Why.Error())))
	}
	for _, other := range p.Others {
		if other.Freed() < worthFreeing {
			continue
		}
		next := remedy.Stepf("on that machine, run %v", remedy.Command{"compact"})
		if other.Revoked {
			next = remedy.Stepf("it is revoked, so only deleting its backups frees that")
		}
		v.obstacles = append(v.obstacles, remedy.Stepf("the backups of %s keep about %s of deleted data; %v", visible.Text(other.Device), prose.FormatSize(other.Freed()), next))
	}
}

// noteRetention reports whether the snapshots that a compaction would replace have to stay anyway.
func (v *adviser) noteRetention(ctx context.Context, p *compact.Plan) (bool, error) {
	var old []catalog.Snapshot
	for _, st := range p.With(compact.Repack, carry.Replaced, carry.Drop) {
		old = append(old, st.Snapshot)
	}
	d, err := sortByWaits(ctx, v.session, "snapshot", old)
	if d.Staying > 0 {
		v.obstacles = append(v.obstacles, remedy.Stepf("%s, but %s; after that, run: %v", mixedText(p.Gain), d.stayingText(), remedy.Command{"store", "free"}))
	}
	return d.Staying > 0, err
}
