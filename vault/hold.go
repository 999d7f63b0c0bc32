package vault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica"
)

// ErrNoHolds says that the vault's charter is of version 1.
var ErrNoHolds = errors.New("holds need a vault of version 2")

// Hold asks to keep one snapshot until a time.
type Hold struct {
	Snapshot ident.CID
	Until    time.Time
	Strict   bool // not even guardians can delete it before
}

// Hold makes holds final, and returns those that it has added, also with an error. It passes over what
// has ended, and what is held as long and as strictly already. A snapshot that is being deleted fails with
// ledger.ErrReleasing, and keeps no other from being held. Begin has to be called before.
func (s *Session) Hold(ctx context.Context, wanted []Hold) (added []Hold, err error) {
	holds := s.newHolds(wanted)
	if err := s.checkHolds(holds); err != nil {
		return nil, err
	}
	var releasing error
	for len(holds) > 0 {
		h := holds[0]
		holds = holds[1:]
		_, err := s.Replica.Submit(ctx, &replica.Submission{Entry: ledger.Entry{Kind: ledger.KindHold, Hold: h}, Body: ledger.HoldBody()})
		refused := errors.Is(err, replica.ErrGivenUp) && errors.Is(err, ledger.ErrReleasing)
		switch {
		case refused && len(h.Targets) > 1:
			for half := range slices.Chunk(h.Targets, (len(h.Targets)+1)/2) {
				holds = append(holds, ledger.Hold{Targets: half, Until: h.Until, Strict: h.Strict})
			}
		case refused:
			releasing = errors.Join(releasing, fmt.Errorf("hold snapshot %.8s: %w", h.Targets[0].Hex(), ledger.ErrReleasing))
		case err != nil:
			return added, fmt.Errorf("hold snapshot %.8s: %w", h.Targets[0].Hex(), err)
		default:
			for _, target := range h.Targets {
				added = append(added, Hold{target, ledger.Time(h.Until), h.Strict})
			}
		}
	}
	return added, releasing
}

// HoldsLike returns the holds that would keep a snapshot as another one is kept.
func HoldsLike(snapshot ident.CID, k ledger.Kept) []Hold {
	holds := []Hold{{snapshot, ledger.Time(k.StrictUntil), true}}
	if k.Until > k.StrictUntil {
		holds = append(holds, Hold{snapshot, ledger.Time(k.Until), false})
	}
	return holds
}

// newHolds packs what adds protection into few entries, by date.
func (s *Session) newHolds(wanted []Hold) (holds []ledger.Hold) {
	type terms struct {
		until  int64
		strict bool
	}
	kept, targets := s.Replica.History.Kept(), map[terms][]ident.CID{}
	for _, w := range wanted {
		t := terms{ledger.Millis(w.Until), w.Strict}
		longer := kept[w.Snapshot].With(ledger.Hold{Until: t.until, Strict: t.strict})
		if longer != kept[w.Snapshot] && w.Until.After(s.Replica.Options.Now()) {
			kept[w.Snapshot], targets[t] = longer, append(targets[t], w.Snapshot)
		}
	}
	for _, t := range slices.SortedFunc(maps.Keys(targets), func(a, b terms) int { return cmp.Compare(a.until, b.until) }) {
		slices.SortFunc(targets[t], ident.CID.Compare)
		for part := range slices.Chunk(targets[t], ledger.MaxHoldTargets) {
			holds = append(holds, ledger.Hold{Targets: part, Until: t.until, Strict: t.strict})
		}
	}
	return holds
}

// checkHolds finds what the members would refuse before the first of several entries is made.
func (s *Session) checkHolds(holds []ledger.Hold) error {
	if len(holds) > 0 && !s.Replica.Charter().Upgraded() {
		return ErrNoHolds
	}
	own := map[ident.CID]bool{}
	if s.Replica.Rights() != ledger.Full {
		for _, l := range s.Replica.History.Lanes[s.Replica.Device()] {
			own[l.CID] = true
		}
	}
	for _, h := range holds {
		if err := ledger.CheckHoldDate(s.Replica.Charter(), h, s.Replica.Options.Now()); err != nil {
			return err
		}
		for _, target := range h.Targets {
			if s.Replica.Rights() != ledger.Full && !own[target] {
				return fmt.Errorf("%w: holding snapshot %.8s of another device needs full rights", replica.ErrNoRight, target.Hex())
			}
		}
	}
	return nil
}
