package longpast

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/vault/local"
)

// TrusteeAlarm is the kind of the concerns that a read-only gateway has about the long past.
const TrusteeAlarm concern.Kind = "trustee_long_past"

const (
	mostBook     = 1 << 20
	mostFindings = 100
	lockTime     = 10 * time.Second
)

// Book is what a trustee remembers by itself.
type Book struct {
	Expected Rule      `json:"expected"`       // the highest counts that it has seen since the last Accept
	Since    time.Time `json:"since,omitzero"` // when it first saw objects under those counts
	Findings []Finding `json:"findings,omitempty"`
	Checked  time.Time `json:"checked,omitzero"` // the last month whose held state it has judged

	Salt    string    `json:"salt"`              // of the fingerprints, so that the writer cannot know the sample
	Sample  []uint64  `json:"sample,omitempty"`  // the lowest fingerprints of the rows, in order
	Sampled time.Time `json:"sampled,omitzero"`  // when it was taken
	Lasting []uint64  `json:"lasting,omitempty"` // those seen both before and after the start of that month
}

// Finding is one thing that a trustee was told.
type Finding struct {
	Key      string `json:"key"`
	Text     string `json:"text"`
	Accepted bool   `json:"accepted,omitempty"`
}

// Raise adds a finding, unless it is known.
func (b *Book) Raise(key, text string) {
	if !slices.ContainsFunc(b.Findings, func(f Finding) bool { return f.Key == key }) {
		b.Findings = append(b.Findings[max(0, len(b.Findings)-mostFindings):], Finding{Key: key, Text: text})
	}
}

// End removes a finding.
func (b *Book) End(key string) {
	b.Findings = slices.DeleteFunc(b.Findings, func(f Finding) bool { return f.Key == key })
}

// Expect takes in the rule in force. Whoever has the words can lower it, so that is a finding.
func (b *Book) Expect(r Rule) {
	const key = "lowered"
	highest := Rule{max(r.Monthly, b.Expected.Monthly), max(r.Yearly, b.Expected.Yearly)}
	if highest != b.Expected {
		b.Expected = highest
		b.Since, b.Checked = time.Time{}, time.Time{}
	}
	if r == highest {
		b.End(key)
	} else {
		b.Raise(key, fmt.Sprintf("the rule for monthly and yearly states was %v; now it is %v", highest, r))
	}
}

// Accept ends all findings, and returns them. From now on the trustee expects the given rule.
func (b *Book) Accept(r Rule) []concern.Concern {
	open := b.Concerns()
	for i := range b.Findings {
		b.Findings[i].Accepted = true
	}
	b.Expected = Rule{min(r.Monthly, b.Expected.Monthly), min(r.Yearly, b.Expected.Yearly)}
	b.Expect(r)
	return open
}

// Concerns returns the findings that are not accepted.
func (b *Book) Concerns() (all []concern.Concern) {
	next := remedy.Stepf("have the owner check the writer, and restore what you need while it lasts; to end this alarm, run on this machine: %v",
		remedy.Command{"hold", "list", "--accept"})
	for _, f := range b.Findings {
		if !f.Accepted {
			all = append(all, concern.Concern{Kind: TrusteeAlarm, Key: f.Key, Severity: concern.Critical, Subject: f.Text}.With(next))
		}
	}
	return all
}

func bookFile(path string) atomicfile.JSONFile {
	return atomicfile.JSONFile{Path: path, Limit: mostBook, OnDamage: atomicfile.ReportDamage, LockWait: lockTime}
}

// ChangeBook changes a book under its lock, and returns it also if it could not be saved. A damaged one begins anew.
func ChangeBook(ctx context.Context, file string, change func(*Book)) (Book, error) {
	return atomicfile.UpdateJSON(ctx, bookFile(file), change)
}

// OfTrustee returns the concerns of a profile's read-only gateways. It uses no network.
func OfTrustee(h local.Home, name string, _ time.Time) ([]concern.Concern, error) {
	b, err := atomicfile.LoadJSON[Book](bookFile(h.TrusteePastFile(name)))
	return b.Concerns(), err
}
