package newstext

import (
	"fmt"
	"strings"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

// Subject says what a request is about.
func Subject(k requests.Case) string {
	switch {
	case k.Request.Rescues():
		return "new vote keys without the votes that are lost"
	case k.Request.Kind == ledger.RequestCharter:
		return "new rules"
	}
	return targets(k)
}

// targets counts what a request deletes. All that is not known to be a commit of the buckets counts as a snapshot.
func targets(k requests.Case) string {
	snapshots := len(k.Request.Targets) - k.Commits
	switch {
	case k.Commits == 0:
		return prose.Plural(snapshots, "snapshot")
	case snapshots == 0:
		return prose.Plural(k.Commits, "bucket commit")
	}
	return prose.Plural(snapshots, "snapshot") + " and " + prose.Plural(k.Commits, "bucket commit")
}

// Asker says who made a request: a device by its name, or else by its key.
func Asker(k requests.Case, ch ledger.Charter) string {
	if k.Request.By == ch.Owner {
		return "the owner"
	}
	if k.Asker != "" {
		return "machine " + visible.Name(k.Asker)
	}
	return "machine " + prose.Short(k.Request.By.String())
}

// WhoMayVeto says what can still be done against a request, and how a missing approval is given.
func WhoMayVeto(k requests.Case, ch ledger.Charter) remedy.Remedy {
	if len(ch.Guardians) > 0 {
		return remedy.Stepf("%v%v%v", Veto(k, ch), howToApprove(k, ch), HowToComplete(k))
	}
	return remedy.Stepf("%v%v", Veto(k, ch), HowToComplete(k))
}

// Veto says who can stop a request, and with which command.
func Veto(k requests.Case, ch ledger.Charter) remedy.Remedy {
	switch {
	case len(ch.Guardians) > 0:
		return remedy.Stepf("any guardian can veto until it is carried out: %v", remedy.Command{"guardian", "veto", k.ID()[:8]})
	case k.OnlyOwnerVetoes(ch):
		return remedy.Stepf("the owner can veto until it is carried out: %v", vetoCommand(k, ch))
	}
	return remedy.Stepf("the owner and every machine with full rights can veto until it is carried out: %v", vetoCommand(k, ch))
}

// vetoCommand is for a vault without guardians.
func vetoCommand(k requests.Case, ch ledger.Charter) remedy.Remedy {
	return remedy.Command{"release", "veto", k.ID()[:8]}.WithIf(k.OnlyOwnerVetoes(ch), "--phrase-file", "FILE").Step()
}

// Asked says who asks for what, and how far that has come.
func (v Voice) Asked(k requests.Case, ch ledger.Charter) string {
	if isOutdated(k, ch) {
		// What it would have changed is not known any more. An upgrade ends so once all guardians have confirmed.
		return fmt.Sprintf("%s asked for new rules; request %s has ended, because the vault's rules have changed since", Asker(k, ch), k.ID()[:8])
	}
	return fmt.Sprintf("%s asks to %s; request %s is %s", Asker(k, ch), v.wish(k, ch), k.ID()[:8], stateOf(k))
}

func stateOf(k requests.Case) string {
	if k.State == ledger.StateCertified {
		return "carried out"
	}
	return string(k.State)
}

func isOutdated(k requests.Case, ch ledger.Charter) bool {
	return k.Request.Kind == ledger.RequestCharter && k.State == ledger.StateVoid && k.Request.Charter != ch.CID()
}

// wish says what a request asks for. It begins with a verb.
func wish(k requests.Case, ch ledger.Charter) string {
	what := "delete " + targets(k)
	if k.Request.Kind == ledger.RequestCharter {
		what = purpose(k, ch)
		if all := Wanted(k, ch); len(all) > 0 {
			what += " (" + strings.Join(all, ", ") + ")"
		}
	}
	if n := len(k.Request.Losses); n > 0 {
		what = fmt.Sprintf("continue without the votes that %d operators report as lost", n)
	}
	return what
}

// purpose says what a request for a charter asks for. Some changes wait although they take nothing away.
func purpose(k requests.Case, ch ledger.Charter) string {
	next, ok := k.Successor(ch)
	switch {
	case ok:
		return purposeOf(ch, next)
	case k.Needs == ledger.NeedsBoth:
		return "lower the vault's protection"
	}
	return "change the vault's rules"
}

func lowersProtection(ch, next ledger.Charter) bool {
	fewer := membersBeyond(next, ch) < membersBeyond(ch, next) || next.Operators() < ch.Operators()
	thinner := next.Coded().Share(next.Operators()) > ch.Coded().Share(ch.Operators())
	// With the successor as the base, Lowers leaves out how many members change.
	weakensRules := next.Roster != ch.Roster || len(ledger.Lowers(next, ch, next)) > 0
	return fewer || thinner || weakensRules
}

func purposeOf(ch, next ledger.Charter) string {
	joins, leaves := membersBeyond(next, ch), membersBeyond(ch, next)
	switch {
	case lowersProtection(ch, next):
		return "lower the vault's protection"
	case leaves > 0:
		return "replace " + prose.Plural(leaves, "voting operator")
	case joins > 0:
		return "add " + prose.Plural(joins, "voting operator")
	case next.Operators() > ch.Operators():
		return "let more operators store data"
	}
	return "change the vault's rules"
}

// membersBeyond counts the members of a whose nodes have no seat in b.
func membersBeyond(a, b ledger.Charter) (n int) {
	for _, m := range a.Members {
		if _, seated := b.MemberByNode(m.Node); !seated {
			n++
		}
	}
	return n
}
