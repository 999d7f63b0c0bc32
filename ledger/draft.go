package ledger

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// DraftLife is how long a draft can be endorsed.
const DraftLife = time.Hour

// Draft is all that tells a members' successor from the charter before. Everybody computes the same
// bytes from it, so a driver can change nothing else.
type Draft struct {
	Step    Step       `cbor:"step"`
	Keys    []KeyProof `cbor:"keys"`    // of those members of the successor that get a new vote key
	Created int64      `cbor:"created"` // ms
}

// changeable has the keys of a charter that its members may change.
//
// SPEC: All other keys keep their bytes, unknown ones too.
type changeable struct {
	Number     int64             `cbor:"number"`
	Vault      ident.CID         `cbor:"vault"`
	Prev       ident.CID         `cbor:"prev"`
	Created    int64             `cbor:"created"`
	Members    []Member          `cbor:"members"`
	Keys       []KeyProof        `cbor:"keys"`
	Admitted   []ident.PublicKey `cbor:"admitted,omitempty"`
	Candidates []Server          `cbor:"candidates,omitempty"`
	Mandate    Mandate           `cbor:"mandate"`
}

// Draft makes the draft of a step, from the words of the successor's members for their new vote keys.
// Words of other servers are left out. It refuses what CheckDraft refuses.
func (c Chain) Draft(s Step, keys []KeyProof, now time.Time) (Draft, error) {
	d := Draft{Step: c.complete(s), Created: Millis(now)}
	next, err := c.Current().take(d.Step)
	if err != nil {
		return Draft{}, err
	}
	for _, p := range keys {
		if _, _, err := next.giverOf(p); err == nil {
			d.Keys = append(d.Keys, p)
		}
	}
	_, err = c.CheckDraft(d, now)
	return verified(d, err)
}

// CheckDraft judges a draft by all rules that need only the chain, and returns its successor, which has
// no CID yet. Whether its operator wants the step is for each member to judge.
func (c Chain) CheckDraft(d Draft, now time.Time) (Charter, error) {
	if err := c.CheckStep(d.Step, now); err != nil {
		return Charter{}, err
	}
	if err := c.checkStranger(d.Step); err != nil {
		return Charter{}, err
	}
	// SPEC: created is at most an hour behind its clock, and 10 minutes ahead
	if age := now.Sub(Time(d.Created)); age > DraftLife || age < -ClockSkew {
		return Charter{}, fmt.Errorf("draft of %s: %w", Time(d.Created).UTC().Format(time.RFC3339), ErrExpired)
	}
	next, err := c.Current().after(d)
	if err != nil {
		return Charter{}, err
	}
	return verified(next, CheckVoteKeys(c.Current(), next, now))
}

// after returns the successor that a draft describes. Its mandate has only the step. No signature is verified.
func (c Charter) after(d Draft) (Charter, error) {
	next, err := c.take(d.Step)
	if err != nil {
		return Charter{}, err
	}
	next.Number, next.Vault, next.Prev, next.Created = c.Number+1, c.ID(), c.cid, d.Created
	next.Keys, next.Mandate = d.Keys, Mandate{Step: d.Step}
	next.cid, next.object, next.endorsers = ident.CID{}, nil, nil
	next.Members = slices.Clone(next.Members)
	for _, p := range d.Keys {
		i, key, err := next.giverOf(p)
		if err != nil {
			return Charter{}, err
		}
		next.Members[i].Vote = key
	}
	renewed := len(next.renewed(c))
	switch {
	case renewed != len(d.Keys):
		return Charter{}, refuseStep("%d statements for %d new vote keys", len(d.Keys), renewed)
	// SPEC: A quorum of the successor has new vote keys.
	case renewed < next.Quorum():
		return Charter{}, fmt.Errorf("%w: %w: %d members have given a new vote key", ErrStep, ErrNoQuorum, renewed)
	}
	return verified(next, next.Validate())
}

// giverOf returns the position of the member whose word a proof claims to be, and the key that it gives.
func (c Charter) giverOf(p KeyProof) (int, ident.PublicKey, error) {
	var word MemberKey
	if err := parse(LabelMemberKey, p.Word.Object, MaxSmall, &word); err != nil {
		return 0, ident.PublicKey{}, err
	}
	var cert NodeCertificate
	if err := parse(LabelNodeCertificate, p.Cert.Object, MaxSmall, &cert); err != nil {
		return 0, ident.PublicKey{}, err
	}
	i, ok := positionOf(c.Members, cert.Operator, Member.operator)
	if !ok || !c.Members[i].Server().Same(cert.Server()) {
		return 0, ident.PublicKey{}, refuseStep("a vote key from a server of %s that gets no vote", cert.Name)
	}
	return i, word.Vote, nil
}

// encodeNext returns the bytes of a members' successor of c.
func (c Charter) encodeNext(next Charter) ([]byte, error) {
	p, err := wire.Overlay(c.object, changeable{
		Number: next.Number, Vault: next.Vault, Prev: next.Prev, Created: next.Created,
		Members: next.Members, Keys: next.Keys, Admitted: next.Admitted, Candidates: next.Candidates, Mandate: next.Mandate,
	})
	if err == nil && len(p) > MaxCharter {
		err = fmt.Errorf("encode %s: %w: %d bytes", LabelCharter, ErrTooLarge, len(p))
	}
	return verified(p, err)
}

// drafted is a draft's successor, with the name by which members endorse it.
type drafted struct {
	prev, next Charter
	name       ident.CID
}

func (c Charter) drafted(d Draft) (drafted, error) {
	next, err := c.after(d)
	if err != nil {
		return drafted{}, err
	}
	p, err := c.encodeNext(next)
	if err != nil {
		return drafted{}, err
	}
	return drafted{prev: c, next: next, name: ident.SumDagCBOR(p)}, nil
}
