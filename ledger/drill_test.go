package ledger_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// largestDrillReport has every field at its longest.
func largestDrillReport(vault ident.CID) ledger.DrillReport {
	const year, when = 365 * 24 * 3600, 1 << 41
	d := ledger.Drill{
		Kind:   ledger.DrillKind{Scope: math.MaxInt64, Check: math.MaxInt64, Sample: math.MaxInt64, Scratch: true, Command: true, Guardians: true},
		Result: "a_future_failure", Time: when, Took: year, Estimate: year, Every: year, Due: when,
	}
	return ledger.DrillReport{Vault: vault, Number: math.MaxInt64, Drills: slices.Repeat([]ledger.Drill{d}, ledger.MaxDrills)}
}

func TestDrillReportRules(t *testing.T) {
	vault, key := ledgertest.NewVault("drill", 4).ID(), ledgertest.Key("device")
	signed := must(ledger.SignDrillReport(key, largestDrillReport(vault)))
	r, err := ledger.VerifyDrillReport(signed, vault)
	if err != nil || r.By != key.Public() || !r.Drills[0].Result.Failed() {
		t.Errorf("the largest report, with an unknown result: %+v, %v", r, err)
	}
	if _, err := ledger.VerifyDrillReport(signed, ledgertest.NewVault("other", 4).ID()); !errors.Is(err, ledger.ErrMismatch) {
		t.Errorf("in another vault: %v", err)
	}
	if _, err := ledger.VerifyDrillReport(ledgertest.Key("eve").Sign(ledger.LabelDrill, vault, signed.Object), vault); !errors.Is(err, ident.ErrSignature) {
		t.Errorf("signed by another key: %v", err)
	}
	for name, spoil := range map[string]func(*ledger.DrillReport){
		"no number":       func(r *ledger.DrillReport) { r.Number = 0 },
		"too many":        func(r *ledger.DrillReport) { r.Drills = append(r.Drills, r.Drills[0]) },
		"never due":       func(r *ledger.DrillReport) { r.Drills[0].Due = 0 },
		"no result":       func(r *ledger.DrillReport) { r.Drills[0].Result = "" },
		"negative time":   func(r *ledger.DrillReport) { r.Drills[0].Time = -1 },
		"negative sample": func(r *ledger.DrillReport) { r.Drills[0].Kind.Sample = -1 },
	} {
		r := largestDrillReport(vault)
		spoil(&r)
		if _, err := ledger.SignDrillReport(key, r); !errors.Is(err, ledger.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDrillCovers(t *testing.T) {
	type kind = ledger.DrillKind
	for _, c := range []struct {
		wide, narrow kind
		covers       bool
	}{
		{kind{}, kind{Sample: 50}, true},
		{kind{Sample: 51}, kind{Sample: 50}, true},
		{kind{}, kind{Scope: 7}, false},
		{kind{Scratch: true}, kind{}, true},
		{kind{Scratch: true, Command: true}, kind{Scratch: true}, true},
		{kind{Guardians: true}, kind{}, true},
		{kind{Sample: 50}, kind{Scope: 7, Sample: 1}, false},
		{kind{Scope: 7}, kind{Scope: 8}, false},
	} {
		if c.wide.Covers(c.narrow) != c.covers || c.narrow.Covers(c.wide) || !c.wide.Covers(c.wide) {
			t.Errorf("%+v", c)
		}
	}
}

func FuzzDrillReport(f *testing.F) {
	vault, key := ledgertest.NewVault("drill", 4).ID(), ledgertest.Key("device")
	f.Add(must(ledger.SignDrillReport(key, largestDrillReport(vault))).Object)
	f.Fuzz(func(t *testing.T, p []byte) {
		r, err := ledger.VerifyDrillReport(key.Sign(ledger.LabelDrill, vault, p), vault)
		if err != nil {
			return
		}
		if _, err := ledger.SignDrillReport(key, r); err != nil {
			t.Errorf("a report that verifies cannot be signed: %v", err)
		}
	})
}
