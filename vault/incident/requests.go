package incident

import (
	"fmt"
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
		r := Request{ID: k.CID().Hex(), Kind: string(k.Kind), By: by, Reason: k.Reason, Outcome: outcome, Snapshots: t.targets(k)}
		r.Text = fmt.Sprintf("%s asked %s. %s%s", capital(phrase), k.subject(), k.approvals(), result)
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

// voices counts the opinions of a stance: of the charter's guardians, and of all signers.
func (k request) voices(stance ledger.Stance) (guardians, all int) {
	for _, o := range k.opinions {
		if o.stance != stance {
			continue
		}
		all++
		if _, ok := k.under.Guardian(o.By); ok {
			guardians++
		}
	}
	return guardians, all
}

func (k request) approvals() string {
	if len(k.under.Guardians) == 0 || k.Kind == ledger.RequestExpiry {
		return ""
	}
	approved, _ := k.voices(ledger.Approve)
	vetoed, _ := k.voices(ledger.Veto)
	return fmt.Sprintf("Of %s, %d approved (%d needed) and %d vetoed. ", count(len(k.under.Guardians), "guardian"), approved, k.under.Threshold, vetoed)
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
	vetoes, all := k.voices(ledger.Veto)
	switch {
	case inForce:
		return "in_force", fmt.Sprintf("The requested rules came into force as charter %d.", next.Number)
	case undone > 0 && undone == len(ends):
		return "undone", "The members carried it out, and later undid it."
	case undone > 0:
		return "partly_undone", fmt.Sprintf("The members carried it out in %d parts, and later undid %d of them.", len(ends), undone)
	case len(ends) > 0:
		return "released", "The members carried it out."
	case vetoes > 0 || all > 0 && len(k.under.Guardians) == 0:
		return "vetoed", "It was vetoed, and nothing in this document shows that it was carried out."
	case k.Charter != t.chain.Current().CID():
		return "void", "Nothing in this document shows that it was carried out, and it became void when the charter changed."
	}
	return "undecided", "Nothing in this document shows that it was carried out."
}

func (t *teller) targets(k request) (out []Snapshot) {
	for _, id := range k.Targets {
		s := Snapshot{ID: id.Hex(), Text: fmt.Sprintf("Backup %s; its record is not in this document.", short(id))}
		if e, ok := t.snapshots[id]; ok {
			device, phrase := t.party(e.Lane, e.under)
			s.Device, s.Certified = device, e.at.UTC()
			s.Text = fmt.Sprintf("Backup %s, made by %s, recorded %s (attested).", short(id), phrase, stamp(e.at))
		}
		out = append(out, s)
	}
	return out
}
