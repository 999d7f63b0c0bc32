//go:build slow

package mailer

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/notice/eviction"
)

func TestGuardiansHearOfAnEviction(t *testing.T) {
	o := newOffice(t)
	var standing []Eviction
	o.Evictions = func(ident.CID) []Eviction { return standing }
	o.confirmed("en")
	notice := []Eviction{{Name: "garage.example/x", Notice: eviction.Notice{Ends: ledger.Millis(o.Chamber.Now.Add(ledger.Notice))}}}
	standing = notice
	o.wantOne(day, "seems abandoned", "garage-example-x has given notice", date(notice[0].Notice.End()), "--cancel")
	standing = nil
	o.wantNone(day)
	standing = notice
	o.wantNone(day)
	o.wantOne(28*day, "has given notice")
	o.wantNone(21 * day)
	o.wantOne(2*day, "has given notice")
	standing[0].Notice.Evicted = true
	o.wantOne(7*day, "is being erased", "garage-example-x evicted")
	o.wantNone(90 * day)
}
