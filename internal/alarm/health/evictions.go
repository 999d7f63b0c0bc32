package health

import (
	"fmt"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/format/prose"
	"holdfast/ledger"
	"holdfast/vault/holders"
)

// Eviction is the kind of the concern that an operator has given notice of evicting the vault, or has evicted it.
const Eviction concern.Kind = "eviction"

func evictionText(names []string, first holders.End) string {
	who, day := "operator "+names[0]+" has", first.At.Local().Format(time.DateOnly)
	if len(names) > 1 {
		who = "operators " + prose.Some(names) + " have"
	}
	if first.Over {
		return fmt.Sprintf("%s evicted this vault: since %s, its data there is unavailable and is being erased", who, day)
	}
	return fmt.Sprintf("%s given notice that this vault seems abandoned: its data there may be erased from %s", who, day)
}

func evictionNext(first holders.End, ch ledger.Charter) string {
	if first.Over {
		return fmt.Sprintf("to get back what the trash still has, ask the operator at once to run: holdfast node evict %s --cancel", ch.ID())
	}
	return "any new backup or commit cancels the notice; if none can be made, ask the operator to run: " +
		fmt.Sprintf("holdfast node evict %s --cancel", ch.ID())
}
