package status

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/charters"
)

// minRoom is what a node must have left for a small backup. A quota is seldom used to its last byte.
const minRoom = 4 << 10

// countVoters notes who would vote for the next backup without some nodes. A frozen member answers, and would not.
func (insp *Inspector) countVoters(st *Status, gone map[ident.PublicKey]bool) {
	st.Voters, st.Frozen = insp.VotersWithout(gone), insp.Frozen(gone)
	st.Voters.Able -= st.Frozen
	st.irreplaceable = charters.RefusesReplacement(insp.Chain(), insp.silentMembers(), insp.Council().Now())
}

// HasQuorum reports whether enough members answer for a change of the charter. Frozen ones count.
func (st Status) HasQuorum() bool { return st.Voters.Able+st.Frozen >= st.Voters.Quorum }

// StoppedByChange reports whether an unfinished change stops backups now, or would when the silent members return.
func (st Status) StoppedByChange() bool {
	return st.awaitsFinish() || st.Voters.StoppedBy(st.Frozen)
}

// awaitsFinish reports whether the votes of frozen members are all that a backup lacks.
func (st Status) awaitsFinish() bool { return !st.Voters.Accept() && st.HasQuorum() }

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
