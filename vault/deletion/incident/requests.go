package incident

import (
	"fmt"
	"slices"
	"time"

	"holdfast/ledger"
)

// Request sums up one request.
type Request struct {
	ID        string     `json:"id"`
	Kind      string     `json:"kind"` // release, expiry or charter
	By        Party      `json:"by"`
	Reason    string     `json:"reason,omitempty"`
	Outcome   string     `json:"outcome"` // released, undone, partly_undone, in_force, vetoed, void or undecided
	Text      string     `json:"text"`
	Changes   []string   `json:"changes,omitempty"` // of the rules
	Snapshots []Snapshot `json:"snapshots,omitempty"`

	Short string `json:"-"` // the ID as sentences give it
}

// Snapshot is a backup that a request names. Without its entry only the ID is known.
type Snapshot struct {
	ID        string    `json:"id"`
	Device    Party     `json:"device,omitzero"`
	Certified time.Time `json:"certified,omitzero"` // attested
	Text      string    `json:"text"`
}

func (t *teller) requests() []Request {
	out := []Request{}
	for _, k := range t.cases {
		by, phrase := t.party(k.By, k.under)
		outcome, result := t.outcome(k)
		r := Request{ID: k.CID().Hex(), Short: t.short(k.CID()), Kind: string(k.Kind), By: by, Reason: k.Reason, Outcome: outcome, Snapshots: t.targets(k)}
		r.Text = fmt.Sprintf("%s asked %s. %s%s", capital(phrase), k.subject(), k.approvals(), result)
		if by.Role == "unnamed" && len(t.ends[k.CID()]) == 0 {
			r.Text += " Nothing in it shows that this key belongs to the vault; any key can sign a request."
		}
		if k.next.Number > 0 {
			r.Changes = changedRules(k.under, k.next)
		}
		out = append(out, r)
	}
	return out
}

func (k request) subject() string {
	switch {
	case k.Kind == ledger.RequestExpiry:
		return "to delete " + count(len(k.Targets), "backup") + " as routine expiry"
	case k.Kind == ledger.RequestRelease:
		return "to delete " + count(len(k.Targets), "backup")
	case k.Rescues():
		return "to replace members that had lost their votes"
	}
	return "to change the vault’s rules"
}

// guardians counts the charter's guardians who signed an opinion of a stance.
func (k request) guardians(stance ledger.Stance) (n int) {
	for _, o := range k.opinions {
		if _, ok := k.under.Guardian(o.By); ok && o.stance == stance {
			n++
		}
	}
	return n
}

// guarded reports whether a request needs approvals.
func (k request) guarded() bool { return len(k.under.Guardians) > 0 && k.Kind != ledger.RequestExpiry }

// unapproved reports whether the record lacks approvals that a request needs.
func (k request) unapproved() bool {
	return k.guarded() && k.guardians(ledger.Approve) < int(k.under.Threshold)
}

// approvals speaks of the document, since opinions may be missing from it.
func (k request) approvals() string {
	if !k.guarded() {
		return ""
	}
	return fmt.Sprintf("This document holds approvals by %d of %s (%d needed), and vetoes by %d. ",
		k.guardians(ledger.Approve), count(len(k.under.Guardians), "guardian"), k.under.Threshold, k.guardians(ledger.Veto))
}

// hasSay reports whether the originals show that a signer had the right to an opinion. It follows
// ledger.CheckVoice. No attested time places a veto, so a device must have had the right throughout.
func (t *teller) hasSay(o opinion, k request) bool {
	under := k.under
	if len(under.Guardians) > 0 || o.stance != ledger.Veto {
		_, guardian := under.Guardian(o.By)
		return guardian || o.stance == ledger.Veto && o.By == under.Owner && k.OwnerVetoes(under)
	}
	granted := slices.ContainsFunc(t.grants, func(g grant) bool { return g.Device == o.By })
	limited := slices.ContainsFunc(t.grants, func(g grant) bool { return g.Device == o.By && (g.Rights != ledger.Full || g.Expires != 0) })
	revoked := slices.ContainsFunc(t.owner, func(e entry) bool { return e.Kind == ledger.KindRevoke && t.revoking[e.Body] == o.By })
	return o.By == under.Owner || granted && !limited && !revoked && !k.OnlyOwnerVetoes(under, k.next)
}

// outcome says what the originals show to have come of a request. Certificates go before opinions.
func (t *teller) outcome(k request) (word, sentence string) {
	ends, undone := t.ends[k.CID()], 0
	for _, r := range ends {
		if r.undo != nil {
			undone++
		}
	}
	next, inForce := t.chain.At(k.Successor)
	vetoed := slices.ContainsFunc(k.opinions, func(o opinion) bool { return o.stance == ledger.Veto && t.hasSay(o, k) })
	switch {
	case inForce && k.By == k.under.Owner && next.Prev == k.Charter:
		sentence = fmt.Sprintf("The requested rules came into force as charter %d.", next.Number)
		if vetoed || k.unapproved() {
			sentence += " The members’ decision names no request, so it may not rest on this one: the same rules can be requested again, and some changes need no request."
		}
		return "in_force", sentence
	case undone > 0 && undone == len(ends):
		return "undone", "The members carried it out, and later undid it."
	case undone > 0:
		return "partly_undone", fmt.Sprintf("The members carried it out in %d parts, and later undid %d of them.", len(ends), undone)
	case len(ends) > 0:
		return "released", "The members carried it out."
	case vetoed:
		return "vetoed", "It was vetoed, and nothing in this document shows that it was carried out."
	case k.Charter != t.chain.Current().CID():
		return "void", "Nothing in this document shows that it was carried out, and it became void when the charter changed."
	}
	return "undecided", "Nothing in this document shows that it was carried out."
}

func (t *teller) targets(k request) (out []Snapshot) {
	for _, id := range k.Targets {
		s := Snapshot{ID: id.Hex(), Text: fmt.Sprintf("Backup %s; its record is not in this document.", t.short(id))}
		if e, ok := t.snapshots[id]; ok {
			device, phrase := t.party(e.Lane, e.under)
			s.Device, s.Certified = device, e.at.UTC()
			s.Text = fmt.Sprintf("Backup %s, made by %s, recorded %s (attested).", t.short(id), phrase, stamp(e.at))
		}
		out = append(out, s)
	}
	return out
}
