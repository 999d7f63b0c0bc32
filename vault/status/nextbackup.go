package status

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/vault/advice"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/poll"
)

// minRoom is what a node must have left for a small backup. A quota is seldom used to its last byte.
const minRoom = 4 << 10

// countVoters notes who would vote for the next backup without some nodes. A frozen member answers, and would not.
func (insp *Inspector) countVoters(st *Status, gone map[ident.PublicKey]bool) {
	st.Voters, st.Frozen = insp.VotersWithout(gone), 0
	_, changing := insp.CertifiedSuccessor()
	for _, a := range insp.Heard() {
		if a.Err == nil && !gone[a.Member.Node] && (changing || a.Value.Frozen && a.Value.Charter == insp.Charter().CID()) {
			st.Frozen++
		}
	}
	st.Voters.Able -= st.Frozen
	st.irreplaceable = advice.RefusesReplacement(insp.Chain(), insp.silentMembers(), insp.Council().Now())
}

// withinQuotas returns the nodes, each with the space that it has left for this vault and device.
// A node that does not answer keeps the space that it has announced.
func (insp *Inspector) withinQuotas(ctx context.Context, up []p2p.Node) ([]p2p.Node, spaceReports) {
	var asked []ledger.Member
	for _, n := range up {
		if insp.Charter().Admits(n.Certificate.Operator) {
			asked = append(asked, ledger.Member{Node: n.Certificate.Node, Name: n.Certificate.Name})
		}
	}
	wait := poll.Wait{Enough: len(asked), Limit: poll.AskLimit}
	reports := spaceReports{}
	for _, a := range poll.Gather(ctx, asked, wait, func(ctx context.Context, m ledger.Member) (shardrpc.Info, error) {
		return insp.Holder(m.Node).Info(ctx)
	}) {
		if a.Err == nil {
			reports[a.Member.Node] = a.Value
		}
	}
	up = slices.Clone(up)
	for i, n := range up {
		switch info, answered := reports[n.Certificate.Node]; {
		case !answered, n.Space <= 0:
		case leftOf(info) < minRoom:
			up[i].Space = 0
		default:
			up[i].Space = leftOf(info)
		}
	}
	return up, reports
}

// NextBackup returns only the part of a status that AcceptsBackups needs. It asks for no proof of stored data.
func (insp *Inspector) NextBackup(ctx context.Context) Status {
	up, _ := insp.withinQuotas(ctx, insp.holders.NodesUp(ctx))
	st := Status{Limited: insp.Limited(), Room: insp.holders.Room(up, nil)}
	insp.countVoters(&st, nil)
	return st
}
