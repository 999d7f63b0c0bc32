package health

import (
	"fmt"
	"time"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
)

// SeeBranch is the step for a copy that has another branch of the vault's history.
const SeeBranch remedy.Kind = "see_branch"

// ForkText says what a copy has and the vault lacks. It begins with a verb.
func ForkText(f destination.Fork, now time.Time) string {
	return fmt.Sprintf("has backups or other changes that the vault lacks (%s, up to %s): this machine was set back, or an intruder has its keys",
		prose.Plural(f.Entries, "commit"), Moment(f.Last, now))
}

// NextForFork leads to the owner's answer.
func NextForFork(r destination.Record) remedy.Plan {
	return remedy.Plan{{
		Kind: SeeBranch, Text: "look at them, and then keep or reject them",
		Command: remedy.Command{"offsite", "run", fmt.Sprintf("%.8s", r.ID), "--other-branch", "show", "--phrase-file", "KIT"},
	}}
}
