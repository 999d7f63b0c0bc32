package member

import (
	"errors"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of what becomes of a release that few members have heard of before the
// charter got a successor. The others may vote for a new entry that needs what it takes: then they
// never take it. Who has it must not count for it any longer, since a later charter may have fewer
// members, and holders would find enough of them.
//
// SPEC: If the member then adopts a later charter's entry that needs those segments, no
// quorum holds the release, and it reports state 0.

// refute finds the releases that an entry proves wrong which was first certified without this member.
func (v *vault) refute(x index, e ledger.Entry) error {
	if e.Kind != ledger.KindSnapshot || e.Charter == v.id {
		return nil // no charter is earlier than the first
	}
	known := &view{index: x, charter: v.inForce()}
	needs, ok := known.Refs(e.CID())
	if !ok || known.err != nil {
		return known.err
	}
	taken := false
	for _, l := range needs.Lanes {
		closing, err := x.spans(closingBucket, l.Lane)
		if err != nil {
			return err
		}
		taken = taken || len(closing.Common(l.Numbers)) > 0
	}
	if !taken {
		return nil
	}
	wrong, err := v.refuted(x, e, needs)
	for id, rec := range wrong {
		rec.Refuted = true
		err = errors.Join(err, x.putRelease(id, rec), x.touchRelease(id), x.forget(rec.Request))
	}
	return errors.Join(err, x.recount())
}

func (v *vault) refuted(x index, e ledger.Entry, needs ledger.Set) (map[ident.CID]releaseRecord, error) {
	earlier := map[ident.CID]bool{}
	for _, ch := range v.chartersSince(v.id) {
		if ch.CID() == e.Charter {
			break
		}
		earlier[ch.CID()] = true
	}
	wrong := map[ident.CID]releaseRecord{}
	return wrong, x.bucket(releasesBucket).ForEach(func(k, _ []byte) error {
		id, err := ident.CIDFromBytes(k)
		if err != nil {
			return err
		}
		r, _, err := x.releaseOf(id)
		if err == nil && r.certified() && !r.Undone && earlier[r.Charter] && len(r.numbers().In(needs)) > 0 {
			wrong[id] = r
		}
		return err
	})
}
