package member

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of who takes a release back: only who has had the time for it with
// the others. Once enough members have said that theirs is over, holders erase the shards. A
// member that is new, or has lost what it knew, hears of old releases as if they were of now:
// with enough such members a snapshot would come back whose shards are gone.
//
// SPEC: It refuses if the release's charter does not name its node, or if the consents'
// median clock predates its store or that store's last known loss

// isNewTo reports whether this member cannot know how old a release is.
func (v *vault) isNewTo(x index, c ledger.ReleaseCertificate) (bool, error) {
	ch, err := v.charterOf(c.Released().Charter)
	if err != nil {
		return false, err
	}
	m, ok := ch.MemberByNode(v.store.cfg.Node)
	if !ok || m.Operator != v.store.cfg.Operator {
		return true, nil
	}
	if v.wasOutSince(ch.CID()) {
		return true, nil
	}
	if seated := x.number(aboutSeated); seated > 0 && ch.Number >= seated {
		return false, nil
	}
	since := max(x.number(aboutAccepted), x.number(aboutLoss))
	at := c.Time()
	if earliest := v.chain().Earliest(ch.CID()); earliest.After(at) {
		at = earliest
	}
	return ledger.Millis(at) < since, nil
}

// wasOutSince reports whether this node has been without a vote since a charter, while members made charters.
// Any number of them may leave and return that way, and hear of a release long after its shards have gone.
//
// SPEC: After a members' charter, it also refuses if any charter since the release's does not name its node.
func (v *vault) wasOutSince(charter ident.CID) bool {
	chain := v.chain()
	return hasStepAfter(chain, charter) && slices.ContainsFunc(chain.Since(charter), func(ch ledger.Charter) bool {
		_, named := ch.MemberByNode(v.store.cfg.Node)
		return !named
	})
}

// safeToUndoUntil returns a time in ms before which no honest member's trash time for a release ends; 0 if none is
// known. Each counts from its first sight of the certificate, which is after the consents. Without this, a fifth
// member would make every undo of the trash depend on all four others, the liar too.
//
// SPEC: Under a charter with follow whose members were all of the newer base, it signs nevertheless until that charter's
// trash time has passed since the median, less 10 minutes.
func (v *vault) safeToUndoUntil(c ledger.ReleaseCertificate) int64 {
	then := v.chain()
	ch, ok := then.At(c.Released().Charter)
	if !ok || !ch.Follows() {
		return 0
	}
	if int(ch.Number) < then.Len() {
		then, _ = then.Before(int(ch.Number) + 1)
	}
	// A stranger and a liar together could choose the median.
	if slices.ContainsFunc(ch.Members, func(m ledger.Member) bool { return !then.InBase(m) }) {
		return 0
	}
	return ledger.Millis(c.Time().Add(ch.Terms().Trash - ledger.ClockSkew))
}

// noteSeat records the first successor under which this store can sign. No lost store has said anything
// about releases from then on, so that isNewTo needs none of the clocks that liars can choose. The key
// of the node's certificate proves nothing: it outlives a store.
//
// SPEC: No clock counts from the first successor on that names an unlost member key of this store.
func (v *vault) noteSeat(x index, next ledger.Charter) error {
	key, ok := v.store.keyOf(next)
	if !ok || key.Public() == v.store.cfg.Vote.Public() || v.hasForgotten(key.Public()) || x.number(aboutSeated) > 0 {
		return nil
	}
	return x.putNumber(aboutSeated, next.Number)
}

// correctBeginnings resets the times that isNewTo compares with, where they are undated or a clock that
// was ahead has put them in the future: this member would undo no release until then. It does nothing
// while the clock is in doubt.
func (v *vault) correctBeginnings() error {
	now := v.store.firstSight()
	if now == undated {
		return nil
	}
	for _, name := range []string{aboutAccepted, aboutLoss} {
		ahead := false
		err := v.read(func(x index) error {
			ahead = x.number(name) > now+ledger.ClockSkew.Milliseconds()
			return nil
		})
		if err == nil && ahead {
			err = v.write(func(x index) error { return x.putNumber(name, now) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}
