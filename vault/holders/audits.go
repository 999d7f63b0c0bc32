package holders

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// AskAudits asks the members, and waits for a quorum, what their audits have found, with a
// fresh nonce. Who does not answer, or signs what does not verify, is heard as if he had
// said nothing. What several say is put together by audited.
func (s *Selector) AskAudits(ctx context.Context) []ledger.AuditReport {
	var nonce [16]byte
	rand.Read(nonce[:]) // never fails: crypto/rand ends the program instead
	wait := s.Council().Promptly(poll.Wait{Enough: s.Charter().Quorum(), Grace: poll.AskGrace, Limit: poll.AskLimit})
	var out []ledger.AuditReport
	for _, a := range poll.Gather(ctx, s.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (ledger.AuditReport, error) {
		signed, err := s.Member(m).Audits(ctx, s.Vault(), nonce, ident.PublicKey{})
		if err != nil {
			return ledger.AuditReport{}, err
		}
		return ledger.VerifyAuditReport(signed, s.Charter(), m, nonce)
	}) {
		if a.Err != nil {
			s.Options.Log.Debug("a member did not report its audits", "member", a.Member.Name, "error", a.Err)
			continue
		}
		out = append(out, a.Value)
	}
	return out
}

// MinAuditors is how many members have to speak of a holder so that those who lie cannot
// say more of it, or less, than an honest one: 2f+1.
func (s *Selector) MinAuditors() int { return 2*s.Charter().Faults() + 1 }

// Audited puts together what members' audits have found about a holder. If fewer than least speak of it,
// ok is false, and only faults are said: state and missing shards, as if the others had found none.
//
// SPEC: With fewer, it believes only the faults that f+1 report.
func Audited(reports []ledger.AuditReport, node ident.PublicKey, least int) (h ledger.HolderReport, ok bool) {
	h, members := ledger.Judged(reports, node)
	if members >= least {
		return h, true
	}
	well := ledger.HolderReport{Node: node, State: ledger.HolderOK, Weight: ledger.FullWeight}
	others := slices.Repeat([]ledger.AuditReport{{Holders: []ledger.HolderReport{well}}}, least-members)
	h, _ = ledger.Judged(append(others, reports...), node)
	well.State, well.Missing = h.State, h.Missing
	return well, false
}

// ReadGroups reads the groups of some challenges as a restore would, and stops at the first that fails.
// A holder may answer the verb audit and refuse that.
func ReadGroups(ctx context.Context, holder shardrpc.Holder, challenges []shardrpc.Challenge) error {
	for _, c := range challenges {
		off := c.Group * store.GroupSize
		if _, err := holder.Range(ctx, c.Ref, c.Shard, c.Size, off, min(store.GroupSize, c.Size-off), nil); err != nil {
			return fmt.Errorf("read a sample: %w", err)
		}
	}
	return nil
}
