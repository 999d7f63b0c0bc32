//go:build slow

package incident

import (
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// Members countersign unread, so an exporter can add what any key has signed.
func TestVetoNeedsASignerWithThatRight(t *testing.T) {
	v, key := ledgertest.NewVault("alone", 4), ledgertest.Key("device")
	asked := v.Request(v.Owner, ledger.RequestRelease, v.ID())
	full := []ident.Signed{v.Grant(key, ledger.Full)}
	for name, c := range map[string]struct {
		by   ident.PrivateKey
		r    record
		want string
	}{
		"owner":          {v.Owner, record{}, "vetoed"},
		"full device":    {key, record{Grants: full}, "vetoed"},
		"stranger":       {key, record{}, "undecided"},
		"append device":  {key, record{Grants: []ident.Signed{v.Grant(key, ledger.Append)}}, "undecided"},
		"revoked device": {key, record{Grants: full, Owner: []ledger.Link{v.Link(v.OwnerLane().Revoke(key.Public()))}}, "undecided"},
		"lowered device": {key, record{Grants: []ident.Signed{full[0], v.Grant(key, ledger.Append)}}, "undecided"},
	} {
		c.r.V, c.r.Charter = version, v.Signed
		c.r.Cases = []signedCase{{Request: asked, Vetoes: []ident.Signed{v.Opinion(c.by, ledger.Veto, asked.CID())}}}
		if got := must(newReport(unsealed(c.r))).Requests[0]; got.Outcome != c.want {
			t.Errorf("%s: %s", name, got.Text)
		}
	}
}

func TestStrangersRequestIsNotInForce(t *testing.T) {
	_, vault, whole := fixture(t)
	_, r := decode(t, whole.Originals)
	r.Cases = []signedCase{{Request: must(ledger.SignRequest(ledgertest.Key("stranger"), ledger.Request{
		Vault: vault, Charter: vault, Kind: ledger.RequestCharter, Clock: 1,
		Successor: must(ledger.ParseChain(r.Charter, r.Successions)).Since(vault)[1].CID(),
	}))}}
	if got := must(newReport(unsealed(r))).Requests[0]; got.Outcome == "in_force" || !strings.Contains(got.Text, "any key can sign") {
		t.Error(got.Text)
	}
}

// An export without the approvals must not accuse the members of deleting without them.
func TestMissingApprovalsAreAGap(t *testing.T) {
	_, _, whole := fixture(t)
	if strings.Contains(strings.Join(whole.Gaps, " "), "lacks approvals") {
		t.Errorf("the whole export has gaps: %q", whole.Gaps)
	}
	_, r := decode(t, whole.Originals)
	r.Cases[1].Approvals = nil
	got := must(newReport(unsealed(r)))
	if text := got.Requests[1].Text; strings.Contains(text, "0 approved") || !strings.Contains(strings.Join(got.Gaps, " "), "lacks approvals") {
		t.Errorf("%s\ngaps %q", text, got.Gaps)
	}
}

// countersigned returns the report of a record that member i has sealed at clocks[i].
func countersigned(v *ledgertest.Vault, r record, clocks ...time.Time) *Report {
	r.V, r.Charter = version, v.Signed
	for i := range clocks {
		r.Sealers = append(r.Sealers, v.Members[i].Operator.Public())
	}
	e := envelope{V: version, Record: must(wire.Encode(r))}
	for i, at := range clocks {
		e.Seals = append(e.Seals, must(ledger.SignHeads(v.Members[i].Vote, ledger.Heads{
			Vault: v.ID(), Charter: v.ID(), Nonce: sealNonce(e.Record), Operator: r.Sealers[i], Clock: ledger.Millis(at),
		})))
	}
	return must(newReport(must(wire.Encode(e))))
}

func TestOneFalseClockDoesNotDateAnExport(t *testing.T) {
	v, now := ledgertest.NewVault("clocks", 4), ledgertest.Start()
	for _, years := range []int{-10, 10} {
		if got := countersigned(v, record{}, now.AddDate(years, 0, 0), now, now, now).SealedAt; !got.Equal(now) {
			t.Errorf("countersigned %v", got)
		}
	}
}

// A record from before an undo can be countersigned again after it.
func TestOldStandingsKeepTheirTime(t *testing.T) {
	v, then := ledgertest.NewVault("standings", 4), ledgertest.Start()
	release := v.Release(v.Request(v.Owner, ledger.RequestRelease, v.ID()).CID())
	cert, _, err := ledger.NewReleaseCertificate(release, v.Consents(release, 3), v.Charter)
	if err != nil {
		t.Fatal(err)
	}
	r := record{Releases: []signedEnd{{Cert: cert}}}
	for _, m := range v.Members {
		r.Standings = append(r.Standings, signedStanding{m.Operator.Public(), must(ledger.SignStanding(m.Vote, ledger.Standing{
			Vault: v.ID(), Charter: v.ID(), Operator: m.Operator.Public(), Clock: ledger.Millis(then),
			States: []ledger.ReleaseStanding{{Release: ident.SumDagCBOR(release), State: ledger.ReleaseCertified, Until: ledger.Never}},
		}))})
	}
	later := then.AddDate(0, 1, 0)
	events := countersigned(v, r, later, later).Events
	said := events[slices.IndexFunc(events, func(e Event) bool { return e.Kind == "release" })].Details[1]
	if !strings.Contains(said, stamp(then)) {
		t.Error(said)
	}
}

// Any member can add unknown keys to a certificate, to make an export too deep or too long.
func TestLiarCannotPadCertificates(t *testing.T) {
	_, _, whole := fixture(t)
	_, r := decode(t, whole.Originals)
	chain := must(ledger.ParseChain(r.Charter, r.Successions))
	var liar, honest shown
	for _, l := range r.Owner {
		honest.owner = append(honest.owner, l)
		l.Cert = ledgertest.Nested(l.Cert, 31)
		liar.owner = append(liar.owner, must(bareLink(must(l.Encode()))))
	}
	for _, end := range r.Releases {
		honest.released = append(honest.released, ledger.Released{Cert: end.Cert, Undo: end.Undo})
		if !end.Undo.IsZero() {
			end.Undo = ledgertest.Nested(end.Undo, 16)
		}
		liar.released = append(liar.released, ledger.Released{Cert: ledgertest.Nested(end.Cert, 16), Undo: end.Undo})
	}
	links := slices.Clone(r.Successions)
	links[0].Cert = ledgertest.Nested(links[0].Cert, 31)
	want, _ := merge(chain, nil, []shown{honest})
	got, _ := merge(must(ledger.ParseChain(r.Charter, links)), nil, []shown{liar, honest})
	if p, err := wire.Encode(got); err != nil || !slices.Equal(p, must(wire.Encode(want))) {
		t.Errorf("the liar has changed the record: %v", err)
	}
}

func TestRequestsWithTheSameStartAreToldApart(t *testing.T) {
	v := ledgertest.NewVault("twins", 4)
	var twins [2]ident.Signed
	for i, clock := range [2]int64{46295, 109349} { // found by search
		draft := v.DraftRequest(ledger.RequestRelease, v.ID())
		draft.Clock = clock
		twins[i] = must(ledger.SignRequest(v.Owner, draft))
	}
	vetoed, other := twins[0].CID().Hex(), twins[1].CID().Hex()
	if vetoed[:8] != other[:8] {
		t.Fatalf("%s and %s begin differently", vetoed, other)
	}
	page := string(must(countersigned(v, record{Cases: []signedCase{
		{Request: twins[0], Vetoes: []ident.Signed{v.Opinion(v.Owner, ledger.Veto, twins[0].CID())}}, {Request: twins[1]},
	}}).Page()))
	if !strings.Contains(page, "vetoed request "+vetoed) || strings.Count(page, vetoed[:8]) != strings.Count(page, vetoed)+strings.Count(page, other) {
		t.Error("the page abbreviates an ID that fits two requests")
	}
}

// A vetoed change can be requested again. The first request must not read as a veto that was overridden.
func TestChangeInForceNamesNoRequest(t *testing.T) {
	_, _, whole := fixture(t)
	_, r := decode(t, whole.Originals)
	r.Cases[3].Approvals = nil
	const doubt = "may not rest on this one"
	if got := must(newReport(unsealed(r))).Requests[3].Text; !strings.Contains(got, doubt) || strings.Contains(whole.Requests[3].Text, doubt) {
		t.Error(got)
	}
}
