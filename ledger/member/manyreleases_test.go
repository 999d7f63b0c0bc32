package member_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// Any device or holder can split a request into more releases than a case names. An undo covers them all.
func TestUndoCoversAnyNumberOfReleases(t *testing.T) {
	effort.Slow(t)
	c := newCourt(t, atOnce)
	one := c.add("one", 3)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	first, second := c.release(request, one.Segments()[0]), c.release(request, one.Segments()[1])
	var before []ident.CID
	for i := 0; len(before) < ledger.MaxCaseReleases; i++ {
		id := ident.SumDagCBOR(fmt.Append(nil, i))
		if bytes.Compare(id.Bytes(), first.Bytes()) < 0 && bytes.Compare(id.Bytes(), second.Bytes()) < 0 {
			before = append(before, id)
		}
	}
	s := c.stores[0]
	member.PutReleases(t, s, c.id(), request, before...)

	undo, _, err := ledger.NewUndoCertificate(first, c.vault.Undone(first, 3), c.vault.Charter)
	mustNot(t, err)
	mustNot(t, s.Undone(c.id(), undo))
	if got := c.standing(0, second).State; got != ledger.ReleaseUndone {
		t.Errorf("holders are told state %d", got)
	}
	_, err = s.Consent(c.id(), ident.PublicKey{}, c.vault.Release(request, one.Segments()[2]))
	wantErr(t, err, ledger.ErrSettled)
	k := must(ledger.ParseCase(must(s.Cases(c.id(), ident.CID{}, 0))[0]))
	if k.State != ledger.StateUndone || !slices.Contains(k.Undone, first) {
		t.Errorf("the request is %s, with %d undone releases", k.State, len(k.Undone))
	}
}

// A request can be made to parse as a release too, and be certified as one. The list goes on behind it.
func TestRequestThatIsAlsoARelease(t *testing.T) {
	c := newCourt(t, atOnce)
	released := c.ask(ledger.RequestRelease, c.add("one", 1))
	older := c.ask(ledger.RequestRelease, c.add("two", 1))
	c.wait(day)
	both := c.ask(ledger.RequestRelease, c.add("three", 1))
	member.PutReleases(t, c.stores[0], c.id(), released, both)
	if k := must(ledger.ParseCase(must(c.stores[0].Cases(c.id(), both, 0))[0])); k.Asked().CID() != older {
		t.Errorf("the next case is %s", k.State)
	}
}
