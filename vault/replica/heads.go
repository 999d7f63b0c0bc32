package replica

import (
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
	"holdfast/vault/local/statefile"
	"holdfast/vault/replica/history"
)

// remembered is what this machine has once seen as the heads. It is no cache: it
// is what a rollback is noticed by.
type remembered struct {
	V     int64            `cbor:"v"`
	Lanes []rememberedLane `cbor:"lanes"`
}

type rememberedLane struct {
	Lane   ident.PublicKey `cbor:"lane"`
	Height int64           `cbor:"height"`
	Entry  ident.CID       `cbor:"entry"`
	Missed bool            `cbor:"missed,omitempty"` // only its proof was seen
	Late   bool            `cbor:"late,omitempty"`   // see history.Link
}

func rememberedAs(lane ident.PublicKey, head history.Link) rememberedLane {
	return rememberedLane{Lane: lane, Height: head.Entry.Height, Entry: head.CID, Late: head.Late}
}

// mayYield reports whether any certified entry may take r's place without a fork. A late one may have lost to
// an entry that is shown with its certificate of attempt 0, and a rescue can leave out one that was only proved.
func (r rememberedLane) mayYield() bool { return r.Late || r.Missed }

func readRemembered(file statefile.File) (remembered, error) {
	r := remembered{V: 1}
	p, found, err := file.Load()
	if !found {
		return r, nil
	}
	if err != nil {
		return r, fmt.Errorf("read remembered heads: %w", err)
	}
	if err := wire.Decode(p, &r); err != nil {
		return remembered{V: 1}, fmt.Errorf("read remembered heads: %w: %w", local.ErrProfile, err)
	}
	return r, nil
}

// RememberedName is the file in the profile that a rollback is noticed by.
const RememberedName = statefile.HeadsName

// ErrOtherHead is the poll.ErrFork that rests on that file alone.
var ErrOtherHead = fmt.Errorf("%w: this machine has seen another entry there", poll.ErrFork)

// rememberedHeads returns the heads that this machine has seen so far; none if the file is unusable,
// which rememberHeads reports.
func (rep *Replica) rememberedHeads() remembered {
	r, _ := readRemembered(statefile.Heads.In(rep.Home.VaultDir(rep.Profile.Name)))
	return r
}

// above returns those of some lanes in which r is above a height. With r read before the members
// were asked, an entry that another command has added meanwhile is not taken for a rollback.
func (r remembered) above(heights map[ident.PublicKey]int64, lanes []string) (out []string) {
	for _, l := range r.Lanes {
		if name := l.Lane.String(); l.Height > heights[l.Lane] && slices.Contains(lanes, name) {
			out = append(out, name)
		}
	}
	return out
}

// height returns the remembered height of a lane.
func (r remembered) height(lane ident.PublicKey) int64 {
	for _, l := range r.Lanes {
		if l.Lane == lane {
			return l.Height
		}
	}
	return 0
}

// entry returns the remembered head of a lane; zero if there is none, or if only its proof was seen.
func (r remembered) entry(lane ident.PublicKey) ident.CID {
	for _, l := range r.Lanes {
		if l.Lane == lane && !l.Missed {
			return l.Entry
		}
	}
	return ident.CID{}
}

// areAll reports whether r has exactly these heads.
func (r remembered) areAll(heads map[ident.PublicKey]history.Link) bool {
	differs := func(l rememberedLane) bool { return heads[l.Lane].CID != l.Entry }
	return len(r.Lanes) == len(heads) && !slices.ContainsFunc(r.Lanes, differs)
}

// rememberFinal remembers a final entry that is not in the history yet.
func rememberFinal(h local.Home, name string, e ledger.Entry) error {
	file := statefile.Heads.In(h.VaultDir(name))
	r, err := readRemembered(file)
	if err != nil || r.height(e.Lane) >= e.Height {
		return err
	}
	r.Lanes = slices.DeleteFunc(r.Lanes, func(l rememberedLane) bool { return l.Lane == e.Lane })
	r.Lanes = append(r.Lanes, rememberedLane{Lane: e.Lane, Height: e.Height, Entry: e.CID(), Missed: true})
	return writeRemembered(file, r)
}

// rememberHeads compares heads with what this machine saw before, and keeps the higher
// ones. It returns the lanes that have gone back. Another entry in the place of one is
// ErrOtherHead, unless it may stand there. A damaged file is begun anew, with ErrProfile.
func rememberHeads(h local.Home, name string, heads map[ident.PublicKey]history.Link, mayReplace func(history.Link) bool) (older []string, err error) {
	file := statefile.Heads.In(h.VaultDir(name))
	old, damaged := readRemembered(file)
	if damaged != nil && !errors.Is(damaged, local.ErrProfile) {
		return nil, damaged
	}
	next := remembered{V: 1}
	seen := map[ident.PublicKey]bool{}
	changed := false
	for _, r := range old.Lanes {
		seen[r.Lane] = true
		head, ok := heads[r.Lane]
		switch {
		case !ok || head.Entry.Height < r.Height:
			older = append(older, r.Lane.String())
		case head.Entry.Height > r.Height:
			r, changed = rememberedAs(r.Lane, head), true
		case head.CID != r.Entry && (r.mayYield() || mayReplace(head)):
			r, changed = rememberedAs(r.Lane, head), true
		case head.CID != r.Entry:
			return nil, fmt.Errorf("lane %s at height %d: %w", r.Lane.Short(), r.Height, ErrOtherHead)
		case r.Missed:
			r.Missed, changed = false, true
		}
		next.Lanes = append(next.Lanes, r)
	}
	for lane, head := range heads {
		if !seen[lane] {
			next.Lanes = append(next.Lanes, rememberedAs(lane, head))
			changed = true
		}
	}
	if !changed {
		return older, damaged
	}
	return older, errors.Join(damaged, writeRemembered(file, next))
}

// forgetHeads forgets heads that have turned out to be void: a lane that is shorter
// because of them has not gone back.
func forgetHeads(h local.Home, name string, void []history.Link) error {
	file := statefile.Heads.In(h.VaultDir(name))
	r, err := readRemembered(file)
	if err != nil {
		return err
	}
	kept := slices.DeleteFunc(slices.Clone(r.Lanes), func(l rememberedLane) bool {
		return slices.ContainsFunc(void, func(v history.Link) bool { return v.CID == l.Entry })
	})
	if len(kept) == len(r.Lanes) {
		return nil
	}
	r.Lanes = kept
	return writeRemembered(file, r)
}

func writeRemembered(file statefile.File, r remembered) error {
	data, err := wire.Encode(r)
	if err != nil {
		return err
	}
	return file.Save(data)
}
