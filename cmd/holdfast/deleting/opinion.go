package deleting

import (
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

func ShortOf(stance ledger.Stance) string {
	if stance == ledger.Approve {
		return "approve a request, as a guardian"
	}
	return "veto a request"
}

func LongOf(stance ledger.Stance) string {
	if stance == ledger.Approve {
		return "Shows what the request would do, asks on a terminal, and signs your approval. When enough guardians\n" +
			"have approved, the cooling-off period begins, during which any of them can still veto."
	}
	return "Signs your veto. One guardian's veto ends a request. In a vault without guardians, the owner and\n" +
		"every machine with full rights can veto; a request that only renews vote keys needs the owner's veto.\n" +
		"With guardians and version 2 of the rules, the owner can veto deletions too.\n" +
		"The owner's words (--phrase-file) work on any machine, also a revoked or a new one."
}

func printOpinion(a *cli.App, k requests.Case, ch ledger.Charter, m opinionMessage) {
	stance, kept := m.Stance, m.Members
	if stance == ledger.Approve && k.MayBeSubstitute() {
		a.Warn("not all past requests could be read, so the short ID may have meant an earlier one. You approved %s: compare that with the person who asked you, and veto it if it differs", k.ID())
	}
	a.Report(m, func() {
		past := map[ledger.Stance]string{ledger.Approve: "approved", ledger.Veto: "vetoed"}[stance]
		stored := fmt.Sprintf(": %d of %d operators have it", kept, k.Members)
		a.Printf("%s request %s (%s)%s\n", past, k.ID()[:8], newstext.Subject(k), a.Terms(stored, ""))
		if all := newstext.Wanted(k, ch); len(all) > 0 && stance == ledger.Approve {
			a.Say("you approved: %s; if you did not mean to, veto the request", strings.Join(all, ", "))
		}
	})
}

func printUndone(a *cli.App, k requests.Case, releases int) {
	a.Report(undoneMessage{Request: k.ID(), Releases: releases}, func() {
		a.Printf("undid the deletion of request %s; its snapshots are back\n", k.ID()[:8])
		SayAfterUndo(a)
	})
}

// SayAfterUndo follows an undo, which asks the members and no holder.
func SayAfterUndo(a *cli.App) {
	a.Say("data in the trash is not repaired; in an hour, check it on one of the vault's machines: %v", remedy.Command{"check"})
}
