package ledger

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// WordLife is how long a node's word for a vote key is good: for as long as a request for
// the charter that names the key can be open, which is longest where a veto is overridden.
const WordLife = 2 * RequestLife

// freshWord is how old a node's word may be when it is given: as far as clocks may differ.
const freshWord = 7 * 24 * time.Hour

// KeyProof is a node's word for a vote key of its own, with the certificate of that node.
type KeyProof struct {
	Word ident.Signed `cbor:"word"`
	Cert ident.Signed `cbor:"cert"`
}

// VerifyKeyProof checks that a node which its operator had certified gives a vote key for
// the successor of prev, and has not done so too long ago.
func VerifyKeyProof(p KeyProof, prev Charter, now time.Time) (MemberKey, error) {
	c, err := VerifyNodeCertificate(p.Cert)
	if err != nil {
		return MemberKey{}, err
	}
	if c.Network != prev.Network {
		return MemberKey{}, mismatch(LabelNodeCertificate, "network %q", c.Network)
	}
	k, err := VerifyMemberKey(p.Word, c, prev.ID(), KeyNonce(prev.CID()))
	if err == nil {
		err = c.ValidAt(Time(k.Clock))
	}
	if err == nil && now.After(Time(k.Clock).Add(WordLife+ClockSkew)) {
		err = fmt.Errorf("vote key of node %s: %w", k.Node, ErrExpired)
	}
	return verified(k, err)
}

// VerifyFreshKeyProof is VerifyKeyProof for whoever has asked for the word now. A member that
// dates it back would have the successor refused when it has waited, each time anew.
func VerifyFreshKeyProof(p KeyProof, prev Charter, now time.Time) (MemberKey, error) {
	return VerifyKeyProof(p, prev, now.Add(WordLife-freshWord))
}

// CheckVoteKeys holds that every vote key which next brings in is its node's own. A
// successor needs a quorum, not all members: who has the owner's key could vote in the
// name of those that are not asked, and of more with the charter after.
//
// SPEC: Members accept a request, freeze or vote for a successor only if keys has a member
// key, at most 180 days old, for every vote key that is new for its node.
func CheckVoteKeys(prev, next Charter, now time.Time) error {
	own := make(map[ident.PublicKey]MemberKey, len(next.Keys))
	servers := make(map[ident.PublicKey]Server, len(next.Keys))
	for _, p := range next.Keys {
		k, err := VerifyKeyProof(p, prev, now)
		if err != nil {
			return fmt.Errorf("rule set %d: %w", next.Number, err)
		}
		own[k.Vote] = k
		servers[k.Vote] = readHolders([]ident.Signed{p.Cert})[0].Server()
	}
	for _, m := range next.renewed(prev) {
		if k, ok := own[m.Vote]; !ok || k.Operator != m.Operator || k.Node != m.Node {
			return fmt.Errorf("%w: rule set %d has a new vote key for %s that its node has not signed: %s", ErrForbidden, next.Number, m.Name, askAnew)
		}
		// SPEC: In version 3, that certificate is of the member's server.
		if next.NamesServers() && !servers[m.Vote].Same(m.Server()) {
			return fmt.Errorf("%w: rule set %d names another server for %s than the one that gave its vote key", ErrForbidden, next.Number, m.Name)
		}
	}
	return checkReaders(prev, next, slices.Collect(maps.Values(own)))
}

const askAnew = "ask for the change again with a newer holdfast"

// renewed returns the members of c for which prev names no vote key, or another key or server.
func (c Charter) renewed(prev Charter) []Member {
	return slices.DeleteFunc(slices.Clone(c.Members), func(m Member) bool {
		was, ok := prev.Member(m.Operator)
		return ok && was.Server().Same(m.Server()) && was.Vote == m.Vote
	})
}

// wordless reports whether c is a successor of before its nodes had to give their words.
func (c Charter) wordless(prev Charter) bool {
	return c.Prev == prev.CID() && len(c.Keys) == 0 && len(c.renewed(prev)) > 0
}
