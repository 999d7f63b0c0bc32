package incident

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Where the time of an event comes from.
const (
	Claimed  = "claimed"  // the signer's own clock
	Attested = "attested" // the median of a quorum's clocks
)

// Event is one signed statement, or one decision of a quorum.
type Event struct {
	Time       time.Time `json:"time"`
	TimeSource string    `json:"time_source"`
	Kind       string    `json:"kind"` // created, grant, enrolled, revoked, charter, request, approval, veto, release or undone
	Request    string    `json:"request,omitempty"`
	Routine    bool      `json:"routine,omitempty"` // part of a routine expiry
	By         Party     `json:"by,omitzero"`
	Operators  []string  `json:"operators,omitempty"` // of the quorum
	Text       string    `json:"text"`
	Details    []string  `json:"details,omitempty"`
	Original   string    `json:"original"` // CID of what was signed
}

// timeline lists all events, the oldest first.
func (t *teller) timeline() []Event {
	events := t.ownerEvents()
	for _, k := range t.cases {
		events = append(events, t.requestEvents(k)...)
	}
	for _, r := range t.releases {
		events = append(events, t.releaseEvents(r)...)
	}
	slices.SortStableFunc(events, func(a, b Event) int { return a.Time.Compare(b.Time) })
	return events
}

// claimed is an event that begins with its signer.
func (t *teller) claimed(kind string, id ident.CID, clock int64, by signer, did string) Event {
	party, phrase := t.party(by.key, by.under)
	return Event{Time: ledger.Time(clock).UTC(), TimeSource: Claimed, Kind: kind, By: party, Text: capital(phrase) + " " + did + ".", Original: id.String()}
}

type signer struct {
	key   ident.PublicKey
	under ledger.Charter
}

// event is an event that begins with the members who signed.
func (a attested) event(kind string, id ident.CID, did string, details ...string) Event {
	e := Event{Time: a.at.UTC(), TimeSource: Attested, Kind: kind, Original: id.String()}
	var names []string
	for _, operator := range a.operators {
		m, _ := a.under.Member(operator)
		names, e.Operators = append(names, quote(m.Name)), append(e.Operators, operator.String())
	}
	e.Text = fmt.Sprintf("%d of %d members %s.", len(names), len(a.under.Members), did)
	e.Details = append(details, "Signed by "+strings.Join(names, ", ")+".")
	return e
}

func (t *teller) ownerEvents() []Event {
	charters := t.chain.Since(t.chain.ID())
	owner := signer{charters[0].Owner, charters[0]}
	created := t.claimed("created", t.chain.ID(), charters[0].Created, owner, "created the vault with charter 1")
	created.Details = append(rules(charters[0]), laterRules(charters[0])...)
	events := []Event{created}
	for _, g := range t.grants {
		_, device := t.party(g.Device, owner.under)
		right := map[ledger.Rights]string{
			ledger.Append: "add backups", ledger.Read: "read backups", ledger.Full: "add and read backups and to request deletions",
			ledger.Gateway: "add and read backups and to request routine expiry of its own",
		}[g.Rights]
		if g.Expires != 0 {
			right += " until " + stamp(ledger.Time(g.Expires))
		}
		events = append(events, t.claimed("grant", g.id, g.Issued, owner, "gave "+device+" the right to "+right))
	}
	for _, e := range t.owner {
		if e.Kind == ledger.KindEnrol {
			events = append(events, e.event("enrolled", e.CID(), "recorded that the owner’s key enrolled a device or changed its rights"))
		}
		if e.Kind == ledger.KindRevoke {
			events = append(events, e.event("revoked", e.CID(), "recorded that the owner’s key revoked "+t.revoked(e)))
		}
	}
	for i, e := range t.changes {
		did := fmt.Sprintf("put charter %d in force, which the owner’s key had signed", charters[i+1].Number)
		if e.Kind == ledger.KindMandate {
			did = fmt.Sprintf("put charter %d in force, which they had made without the owner", charters[i+1].Number)
		}
		details := changedRules(charters[i], charters[i+1])
		if e.Kind == ledger.KindRescue {
			details = append(details, fmt.Sprintf("They decided without %s whose votes were lost. With so few signers, a single false clock may shift this time.", count(len(e.Lost), "member")))
		}
		events = append(events, e.event("charter", e.CID(), did, details...))
	}
	return events
}

func (t *teller) revoked(e entry) string {
	key, ok := t.revoking[e.Body]
	if !ok {
		return "a device"
	}
	_, phrase := t.party(key, e.under)
	return phrase
}

func (t *teller) requestEvents(k request) []Event {
	asked := t.claimed("request", k.CID(), k.Clock, signer{k.By, k.under}, fmt.Sprintf("asked %s (request %s)", k.subject(), t.short(k.CID())))
	if k.Reason != "" {
		asked.Details = []string{"The reason given was " + quote(k.Reason) + "."}
	}
	events := []Event{asked}
	for _, o := range k.opinions {
		kind, did := "approval", "approved"
		if o.stance == ledger.Veto {
			kind, did = "veto", "vetoed"
		}
		e := t.claimed(kind, o.id, o.Clock, signer{o.By, k.under}, did+" request "+t.short(k.CID()))
		switch {
		case t.hasSay(o, k):
		case o.stance == ledger.Veto && k.OnlyOwnerVetoes(k.under, k.next):
			e.Details = []string{"This does not count: only the owner can veto a renewal of vote keys."}
		case o.stance == ledger.Approve || len(k.under.Guardians) > 0:
			e.Details = []string{"This does not count: the signer was not a guardian."}
		default:
			e.Details = []string{"This document does not show that the signer had the right to veto at that time."}
		}
		events = append(events, e)
	}
	return t.partOf(k.CID(), events)
}

func (t *teller) releaseEvents(r release) []Event {
	frees := fmt.Sprintf("This permits the erasure of %s of stored data; data that other backups share is kept.", count(len(r.Segments), "segment"))
	events := []Event{r.event("release", r.CID(), "carried out the deletion under request "+t.short(r.Request), append([]string{frees}, t.standing(r)...)...)}
	if r.undo != nil {
		events = append(events, r.undo.event("undone", r.CID(), "undid the deletion under request "+t.short(r.Request)))
	}
	return t.partOf(r.Request, events)
}

func (t *teller) partOf(id ident.CID, events []Event) []Event {
	k, known := t.asked[id]
	for i := range events {
		events[i].Request, events[i].Routine = id.Hex(), known && k.Kind == ledger.RequestExpiry
	}
	return events
}

// standing says what the members signed about a release, and when: that may be long before the seals.
func (t *teller) standing(r release) []string {
	all := t.said[r.CID()]
	if len(all) == 0 {
		return nil
	}
	states, over := map[ledger.ReleaseState]int{}, 0
	for _, s := range all {
		if states[s.State]++; s.State == ledger.ReleaseCertified && s.clock >= s.Until {
			over++
		}
	}
	stands, undone := states[ledger.ReleaseCertified], states[ledger.ReleaseUndone]
	middle := slices.SortedFunc(slices.Values(all), func(a, b said) int { return cmp.Compare(a.clock, b.clock) })[(len(all)-1)/2]
	out := []string{fmt.Sprintf("At %s by the middle one of their clocks, %s signed that this deletion stands, %d that it is undone, and %d that they hold no certificate of it.",
		stamp(ledger.Time(middle.clock)), count(stands, "member"), undone, len(all)-stands-undone)}
	if over >= ledger.Proven(len(t.chain.Current().Members)) {
		out = append(out, fmt.Sprintf("It can no longer be undone: %d of them signed that the time for that has passed.", over))
	}
	return out
}
