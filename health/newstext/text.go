package newstext

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/news"
)

// NewsText says in one sentence what has happened, and what can be done about it.
func NewsText(n news.News) string { return Voice{}.Text(n).String() }

// WhatHappened is Text without the next step.
func (v Voice) WhatHappened(n news.News) string {
	switch n.Kind {
	case news.NewsCharter:
		by := prose.Mark(n.Charter.ByMembers(), ", made by the vault's operators")
		return fmt.Sprintf("rule set %d is in force%s: %s", n.Charter.Number, by, strings.Join(v.changes(n.Before, n.Charter), ", "))
	case news.NewsEnrolled:
		return named("machine", n.Who) + " was enrolled, or given other rights"
	case news.NewsRevoked:
		return named("machine", n.Who) + " was revoked"
	}
	what := fmt.Sprintf("request %s (%s)", n.Case.ID()[:8], Subject(*n.Case))
	switch n.Kind {
	case news.NewsRequest:
		if wasEnacted(n) {
			return fmt.Sprintf("%s asked for rule set %d; request %s was carried out", Asker(*n.Case, n.Charter), n.Enacted, n.Case.ID()[:8])
		}
		return v.Asked(*n.Case, n.Charter)
	case news.NewsApproval:
		return n.Who + " has approved " + what
	case news.NewsVeto:
		return n.Who + " has vetoed " + what
	case news.NewsVoid:
		return voided(n)
	case news.NewsUndone:
		return what + " was carried out, then undone"
	case news.NewsRelease:
		if n.Case.PartlyUndone {
			return fmt.Sprintf("%s was carried out and only partly undone: its snapshots stay deleted, and cannot be brought back after %s", what, typed.FormatTime(n.Until))
		}
		return fmt.Sprintf("%s was carried out: what it deletes cannot be brought back after %s", what, typed.FormatTime(n.Until))
	case news.NewsLastLook:
		if n.NeedsUndo() {
			return fmt.Sprintf("LAST LOOK: what %s deletes cannot be brought back after %s", what, typed.FormatTime(n.Until))
		}
		return fmt.Sprintf("LAST LOOK: %s can be carried out from %s on", what, typed.FormatTime(n.Until))
	}
	return what + " is " + stateOf(*n.Case)
}

// wasEnacted reports whether a request has brought its charter into force. Members call it void, since the charter
// under which it was made has ended.
func wasEnacted(n news.News) bool { return n.Enacted > 0 && !n.Open }

// voided words a request that is void.
func voided(n news.News) string {
	why := "the vault's rules have changed"
	if n.Case.Request.Charter == n.Charter.CID() {
		why = "it is no longer accepted, as when its machine's rights have changed"
	}
	return fmt.Sprintf("request %.8s (%s) is void, because %s; it will not be carried out, and a new request needs new approvals", n.Case.ID(), Subject(*n.Case), why)
}

func named(what, name string) string {
	if name == "" {
		return "a " + what
	}
	return what + " " + name
}

// NextStep is Stop for an event that is still open, with the way to give a missing approval.
func NextStep(n news.News) remedy.Remedy {
	switch {
	case !n.Open:
		return remedy.Remedy{}
	case !n.NeedsUndo():
		return WhoMayVeto(*n.Case, n.Charter)
	}
	return Stop(n)
}

// Stop is the command that vetoes or undoes an open event.
func Stop(n news.News) remedy.Remedy {
	switch {
	case !n.NeedsUndo():
		return Veto(*n.Case, n.Charter)
	case len(n.Charter.Guardians) > 0:
		return remedy.Stepf("any guardian can undo it: %v", remedy.Command{"guardian", "undo", n.Case.ID()[:8]})
	}
	return remedy.Stepf("the owner and every machine with full rights can undo it: %v", remedy.Command{"trash", "undo", n.Case.ID()[:8]})
}

// changes lists what one charter has that the one before had not, and the other way round.
func changes(before, after ledger.Charter) []string {
	if all := differences(before, after); len(all) > 0 {
		return all
	}
	voters := "operators'"
	if !slices.ContainsFunc(after.Members, func(m ledger.Member) bool { return !seats.IsName(m.Name) }) {
		voters = "seats'"
	}
	return []string{"it changes nothing but the " + voters + " vote keys"}
}

// differences leaves out the vote keys, which are new in each charter.
func differences(before, after ledger.Charter) (all []string) {
	all = slices.Concat(memberChanges(before, after), guardianChanges(before, after), versionChanges(before, after), followChanges(before, after))
	if before.Threshold != after.Threshold {
		all = append(all, fmt.Sprintf("%d guardians have to approve, not %d", after.Threshold, before.Threshold))
	}
	if was, is := before.Terms(), after.Terms(); was != is {
		all = append(all, fmt.Sprintf("retention %s, cooling-off %s, trash %s", prose.FormatSpan(is.Retention), prose.FormatSpan(is.Cooling), prose.FormatSpan(is.Trash)))
	}
	switch e := after.Expiry; {
	case e == before.Expiry:
	case e == (ledger.Expiry{}):
		all = append(all, "automatic expiry is off")
	default:
		all = append(all, fmt.Sprintf("snapshots expire after %s if there are %d newer ones", prose.FormatSpan(time.Duration(e.After)*time.Second), e.Newer))
	}
	if was, is := before.Operators(), after.Operators(); was != is {
		all = append(all, fmt.Sprintf("%d operators may store data, not %d", is, was))
	}
	if added := slices.DeleteFunc(slices.Clone(after.Admitted), before.Admits); len(added) > 0 {
		all = append(all, prose.Plural(len(added), "operator")+" newly allowed to store data ("+fingerprints(after, added)+")")
	}
	if len(before.Secret) > 0 && len(after.Secret) == 0 {
		all = append(all, "guardians cannot recover the vault under these rules")
	}
	if before.Roster != after.Roster {
		all = append(all, "the list of operators that may store data is changed")
	}
	if before.Code != after.Code {
		all = append(all, fmt.Sprintf("new data is coded %d/%d", after.Code.K, after.Code.N))
	}
	if before.Recipient != after.Recipient {
		all = append(all, "new data is encrypted with a new key")
	}
	return all
}

// fingerprints lists the first keys, with the names of a charter's members and candidates.
func fingerprints(ch ledger.Charter, keys []ident.PublicKey) string {
	const most = 20
	var all []string
	for _, k := range keys[:min(len(keys), most)] {
		s, named := ch.Candidate(k)
		if m, votes := ch.Member(k); votes {
			s, named = m.Server(), true
		}
		all = append(all, prose.Mark(named, visible.Name(s.Name)+" ")+k.Short())
	}
	if len(keys) > most {
		all = append(all, fmt.Sprintf("and %d more", len(keys)-most))
	}
	return strings.Join(all, ", ")
}

func memberChanges(before, after ledger.Charter) (all []string) {
	for _, m := range after.Members {
		was, ok := before.Member(m.Operator)
		if !ok {
			all = append(all, m.Name+" has a vote (operator "+m.Operator.Short()+")")
			continue
		}
		if was.Name != m.Name {
			all = append(all, "operator "+was.Name+" is renamed "+m.Name)
		}
		if was.Node != m.Node {
			all = append(all, m.Name+" has another node")
		} else if before.NamesServers() && was.Certified != m.Certified {
			all = append(all, m.Name+" has a rebuilt server")
		}
		if was.Zone != m.Zone {
			all = append(all, m.Name+" is at another site")
		}
	}
	for _, m := range before.Members {
		if _, ok := after.Member(m.Operator); !ok {
			all = append(all, m.Name+" no longer has a vote (operator "+m.Operator.Short()+")")
		}
	}
	return all
}

func guardianChanges(before, after ledger.Charter) (all []string) {
	for i, g := range after.Guardians {
		was, ok := before.Guardian(g.Key)
		if ok && was.Name != g.Name {
			all = append(all, "guardian "+was.Name+" is renamed "+g.Name)
		}
		switch {
		case !ok:
			all = append(all, g.Name+" is a guardian (new key "+g.Key.String()+")")
		case was.Share != g.Share || !bytes.Equal(was.Envelope, g.Envelope) || !bytes.Equal(before.Secret, after.Secret):
			all = append(all, g.Name+" has another share")
		case i >= len(before.Guardians) || before.Guardians[i].Key != g.Key: // a share fits only its position
			all = append(all, g.Name+"'s share has another position")
		}
	}
	for _, g := range before.Guardians {
		if _, ok := after.Guardian(g.Key); !ok {
			all = append(all, g.Name+" is no longer a guardian")
		}
	}
	return all
}

// Wanted lists what the charter would change that a request is for: who approves or vetoes it
// has to know. None for other requests, and for one that is void.
func Wanted(k requests.Case, ch ledger.Charter) []string {
	next, ok := k.Successor(ch)
	if !ok {
		return nil
	}
	all := changes(ch, next)
	for _, n := range k.Newcomers {
		all = append(all, newcomerText(n))
	}
	if len(k.Unapproved) > 0 {
		lack := "that no guardian approved"
		if ch.GuardedMembers { // guardians may have approved them
			lack = "that had no cooling-off"
		}
		all = append(all, "approval also accepts earlier changes "+lack+", and allows as many again: "+strings.Join(k.Unapproved, ", "))
	}
	return all
}

func newcomerText(n requests.Newcomer) string {
	who := "the new operator " + n.Key.Short()
	switch {
	case n.Name == "":
		return who + " is not known in the network"
	case !n.Listed:
		return who + " calls itself " + visible.Name(n.Name)
	}
	return who + " is " + visible.Name(n.Name) + prose.Mark(n.InvitedBy != "", " and was invited by "+visible.Text(n.InvitedBy))
}
