package status

import (
	"bytes"
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// Accusation is a proof that somebody has signed two entries for one place of a lane:
// its device, or members.
type Accusation struct {
	ledger.Accused
	Device  string   // what the lane's device is called
	Members []string // names of the members that signed both; none if the device is accused
	Proof   []byte   // encoded evidence: with the charter, anyone verifies it
}

// Evidence asks all members for what was signed twice, and returns what is true, once
// each. It is no proof against a member that it keeps some.
func Evidence(ctx context.Context, rep *replica.Replica) []Accusation {
	wait := poll.Wait{Enough: len(rep.Charter().Members), Grace: poll.AskGrace, Limit: poll.AskLimit}
	answers := poll.Gather(ctx, rep.Charter().Members, wait, func(ctx context.Context, m ledger.Member) ([][]byte, error) {
		return rep.Member(m).Evidence(ctx, rep.Vault())
	})
	var out []Accusation
	for _, a := range answers {
		for _, p := range a.Value {
			if slices.ContainsFunc(out, func(o Accusation) bool { return bytes.Equal(o.Proof, p) }) {
				continue
			}
			if accusation, ok := accusation(rep, p); ok {
				out = append(out, accusation)
			}
		}
	}
	return out
}

// accusation verifies a piece of evidence under the charter that it is about.
func accusation(rep *replica.Replica, p []byte) (Accusation, bool) {
	e, err := ledger.ParseEvidence(p)
	if err != nil {
		return Accusation{}, false
	}
	for _, ch := range rep.Chain().Since(rep.Chain().First().CID()) {
		who, err := e.Verify(ch)
		if err != nil {
			continue
		}
		a := Accusation{Accused: who, Device: rep.History.DeviceName(who.Place.Lane), Proof: p}
		for _, k := range who.Operators {
			a.Members = append(a.Members, memberName(ch, k))
		}
		return a, true
	}
	return Accusation{}, false
}

func memberName(ch ledger.Charter, operator ident.PublicKey) string {
	if m, ok := ch.Member(operator); ok {
		return m.Name
	}
	return operator.Short()
}
