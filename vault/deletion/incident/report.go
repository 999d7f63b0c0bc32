package incident

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"holdfast/ledger"
)

// Report is all that an export shows, derived from its originals alone. Its JSON form is the export.
type Report struct {
	V           int    `json:"v"`
	MessageType string `json:"message_type"`
	Vault       string `json:"vault"`
	Network     string `json:"network"`
	Charter     int64  `json:"charter"`     // number of the newest
	Fingerprint string `json:"fingerprint"` // of the record

	// Sealed says that more members countersigned than may lie.
	Sealed   bool      `json:"sealed"`
	SealedAt time.Time `json:"sealed_at,omitzero"` // see sealTime
	// Enough says that so many members were heard that one honest member of every quorum is among them.
	Enough bool `json:"enough_answers"`

	Gaps      []string  `json:"gaps"` // known reasons to doubt that it is complete
	Members   []Member  `json:"members"`
	Parties   []Party   `json:"parties"`
	Requests  []Request `json:"requests"`
	Events    []Event   `json:"events"`
	Originals []byte    `json:"originals"`

	Faults int `json:"-"` // members that may lie
}

// Member is the part that a member of the newest charter had in the export.
type Member struct {
	Name     string    `json:"name"`
	Operator string    `json:"operator"`
	Heard    bool      `json:"heard"`              // by the exporter's word
	SealedAt time.Time `json:"sealed_at,omitzero"` // on its clock
}

// newReport verifies originals and derives the report.
func newReport(originals []byte) (*Report, error) {
	f, err := establish(originals)
	if err != nil {
		return nil, err
	}
	ch, t := f.chain.Current(), newTeller(f)
	r := &Report{
		V: version, MessageType: "incident", Vault: ch.ID().String(), Network: ch.Network, Charter: ch.Number, Fingerprint: f.id.Hex(),
		Sealed: len(f.seals) > ch.Faults(), Faults: ch.Faults(), Requests: t.requests(), Events: t.timeline(), Originals: originals,
	}
	r.Parties, r.SealedAt = t.parties(), sealTime(f.seals, ch.Faults())
	heard := 0
	for _, m := range ch.Members {
		one := Member{Name: m.Name, Operator: m.Operator.String(), Heard: !slices.Contains(f.unheard, m.Operator)}
		if i := slices.IndexFunc(f.seals, func(h ledger.Heads) bool { return h.Operator == m.Operator }); i >= 0 {
			one.SealedAt = ledger.Time(f.seals[i].Clock).UTC()
		}
		if r.Members = append(r.Members, one); one.Heard {
			heard++
		}
	}
	r.Enough = heard >= ledger.Proven(len(ch.Members))
	r.Gaps = append(r.answerGaps(len(f.seals), heard), t.gaps()...)
	return r, nil
}

// sealTime returns the (f+1)th earliest clock of the seals: an honest member had signed by then,
// and f false clocks cannot move it outside the others'. It is zero if there are too few.
func sealTime(seals []ledger.Heads, faults int) time.Time {
	if len(seals) <= faults {
		return time.Time{}
	}
	sorted := slices.SortedFunc(slices.Values(seals), func(a, b ledger.Heads) int { return cmp.Compare(a.Clock, b.Clock) })
	return ledger.Time(sorted[faults].Clock).UTC()
}

func (r *Report) answerGaps(seals, heard int) []string {
	gaps := []string{}
	if !r.Sealed {
		gaps = append(gaps, fmt.Sprintf("Only %d of %d members countersigned this document. That is too few to show that nothing was removed from it.", seals, len(r.Members)))
	}
	for _, m := range r.Members {
		if !m.Heard {
			gaps = append(gaps, fmt.Sprintf("Member %s did not answer in full. Statements that only it holds may be missing.", quote(m.Name)))
		}
	}
	if !r.Enough {
		gaps = append(gaps, fmt.Sprintf("Only %d of %d members answered in full. Even decisions of a quorum may be missing.", heard, len(r.Members)))
	}
	return gaps
}

// gaps lists what the originals themselves show to be missing.
func (t *teller) gaps() (gaps []string) {
	ch, longer, newer := t.chain.Current(), 0, 0
	for _, h := range t.seals {
		if h.Lane(ch.Owner).Height > int64(len(t.owner)) {
			longer++
		}
		if _, known := t.chain.At(h.Charter); !known {
			newer++
		}
	}
	if longer > 0 {
		gaps = append(gaps, fmt.Sprintf("%s reported more changes of devices or rules than this document holds.", count(longer, "member")))
	}
	if newer > 0 {
		gaps = append(gaps, fmt.Sprintf("%s reported a charter that this document does not hold.", count(newer, "member")))
	}
	for _, r := range t.releases {
		if _, ok := t.asked[r.Request]; !ok {
			gaps = append(gaps, fmt.Sprintf("Request %s was carried out, but is not in this document.", t.short(r.Request)))
		}
	}
	for _, k := range t.cases {
		if len(t.ends[k.CID()]) > 0 && k.unapproved() {
			gaps = append(gaps, fmt.Sprintf("Request %s was carried out, but this document lacks approvals that it needed.", t.short(k.CID())))
		}
	}
	return slices.Compact(gaps)
}
