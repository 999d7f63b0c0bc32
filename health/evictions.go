package health

import (
	"fmt"
	"time"

	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/vault/holders"
)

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
	cancel := fmt.Sprintf("holdfast node evict %s --cancel", ch.ID())
	if !first.Over && !first.NoQuorum {
		return "any new backup or commit cancels the notice; if none can be made, ask the operator to run: " + cancel
	}
	if first.NoQuorum {
		return "ask the operator at once to run: " + cancel
	}
	change := "--remove-operator " + first.Key.String()
	if _, hasSeat := ch.Member(first.Key); hasSeat {
		change = "--replace " + first.Key.String() + "=NEW " + change
	}
	return "ask the operator at once to run: " + cancel + "; if the operator refuses, the owner runs: holdfast vault change " + change + " --phrase-file KIT"
}
