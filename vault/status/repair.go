package status

import (
	"context"
	"errors"
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// AskForRepair asks the members to audit and repair the vault now, and does not wait for that. It names the members
// whose programs are too old for the request. A member that is away starts by itself when it returns.
func (insp *Inspector) AskForRepair(ctx context.Context) (outdated []string) {
	wait := poll.Wait{Enough: insp.Charter().Quorum(), Grace: poll.AskGrace, Limit: poll.AskLimit}
	answers := poll.Gather(ctx, insp.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, insp.Member(m).Repair(ctx, insp.Vault())
	})
	for _, a := range answers {
		if errors.Is(a.Err, ledgerrpc.ErrBadRequest) {
			outdated = append(outdated, a.Member.Name)
		}
	}
	slices.Sort(outdated)
	return outdated
}

// Gaps counts the shards that were not shown, and all that there must be. Each row of an open log counts as a shard.
func (st Status) Gaps() (missing, all int64) {
	return st.Report.Shards - st.Report.Live + st.logs.Missing, st.Report.Shards + st.logs.Rows
}

// NextForGaps returns what closes the gaps soon. It is StepWait only if that takes neither a person nor the end of
// a holder's grace.
func (st Status) NextForGaps(standing poll.Standing) Step {
	if st.Whole() {
		return st.nextForLogs(standing)
	}
	step := st.NextForShards(st.charter, standing)
	inGrace := st.namesOf(func(h HolderStatus) bool {
		isAway := h.silent() || h.Partial
		return isAway && h.State != ledger.HolderGone && st.charter.Admits(h.Operator)
	})
	if step.Kind == StepWait && len(inGrace) > 0 {
		return st.BringBack(inGrace)
	}
	return step
}
