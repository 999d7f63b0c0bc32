package health

import (
	"fmt"
	"time"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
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

func evictionNext(first holders.End, ch ledger.Charter) remedy.Remedy {
	cancel := remedy.Command{"node", "evict", ch.ID().String(), "--cancel"}.Step()
	if !first.Over && !first.NoQuorum {
		return remedy.Stepf("any new backup or commit cancels the notice; if none can be made, ask the operator to run: %v", cancel)
	}
	if first.NoQuorum {
		return remedy.Stepf("ask the operator at once to run: %v", cancel)
	}
	change := []string{"--remove-operator", first.Key.String()}
	if _, hasSeat := ch.Member(first.Key); hasSeat {
		change = append([]string{"--replace", first.Key.String() + "=NEW"}, change...)
	}
	return remedy.Stepf("ask the operator at once to run: %v; if the operator refuses, the owner runs: %v",
		cancel, remedy.Command{"vault", "change"}.With(change...).With("--phrase-file", "KIT"))
}
