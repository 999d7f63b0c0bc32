package newstext

import (
	"bytes"
	"fmt"
	"time"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
)

// versionChanges lists how the version and its settings differ between two charters.
func versionChanges(before, after ledger.Charter) (all []string) {
	if ledger.Upgrades(before, after) {
		all = append(all, fmt.Sprintf("the vault is upgraded to version %d, which older programs cannot read", after.V))
	}
	if before.StrictHolds != after.StrictHolds {
		all = append(all, StrictHoldsText(after))
	}
	if rule, ok := longpast.Stated(after); ok && !bytes.Equal(before.LongPast, after.LongPast) {
		all = append(all, "the monthly and yearly holds are "+rule.String())
	}
	if before.GuardedMembers != after.GuardedMembers {
		all = append(all, approvalText(after))
	}
	return all
}

func StrictHoldsText(c ledger.Charter) string {
	if c.StrictHolds == 0 {
		return "no new strict holds"
	}
	return "strict holds up to " + prose.FormatSpan(time.Duration(c.StrictHolds)*time.Second)
}

func approvalText(c ledger.Charter) string {
	if c.GuardedMembers {
		return "operators that the kit brings in need the guardians' approval"
	}
	return "new operators need no approval"
}

// FollowText says who changes a vault's operators.
func FollowText(c ledger.Charter) string {
	if !c.Follows() {
		return "the vault does not follow its operators: only the kit changes them"
	}
	return "the vault follows its operators: they admit newcomers, and replace an operator that is absent for " + prose.FormatSpan(c.AbsentAfter())
}

// TrustText says whom the owner trusts by a consent. It is empty if there is none.
func TrustText(f ledger.Follow) string {
	if f == (ledger.Follow{}) {
		return ""
	}
	return "You trust these operators, and those whom two thirds of them admit later, to keep the vault and to replace an operator that is absent for " +
		prose.SpanOfSeconds(f.AbsentAfter) + "; none of them can read it."
}

// HeldBack says that the old programs of some nodes keep a new vault from following its operators. It is empty for none.
func HeldBack(nodes []string) remedy.Remedy {
	if len(nodes) == 0 {
		return remedy.Remedy{}
	}
	return remedy.Stepf("the vault does not follow its operators, so only the kit can replace one: holdfast is older than 1.7 at %s; once that is updated, request following, which has a waiting time: %v",
		visible.Text(prose.Some(nodes)), remedy.Command{"vault", "change", "--absent-after", "30d", "--phrase-file", "KIT"})
}
