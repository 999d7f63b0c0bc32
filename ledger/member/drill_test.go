package member_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func TestDrillReports(t *testing.T) {
	w := newWorld(t, 1)
	report := func(key ident.PrivateKey, number int64) ident.Signed {
		return must(ledger.SignDrillReport(key, ledger.DrillReport{Vault: w.id(), Number: number}))
	}
	keep := func(key ident.PrivateKey, number int64) error {
		return w.stores[0].KeepDrill(w.id(), report(key, number))
	}
	want := func(n int) {
		t.Helper()
		if got := must(w.stores[0].Drills(w.id())); len(got) != n {
			t.Fatalf("%d reports, want %d", len(got), n)
		}
	}
	reader, other := ledgertest.Key("reader"), ledgertest.Key("other")
	for _, key := range []ident.PrivateKey{reader, other} {
		w.run(w.owner, w.owner.Enrol(w.vault.Grant(key, ledger.Read)))
	}
	want(0)
	for _, key := range []ident.PrivateKey{w.device("append only").Key, ledgertest.Key("stranger"), w.vault.Owner} {
		wantErr(t, keep(key, 1), ledger.ErrForbidden)
	}
	for _, number := range []int64{1, 3, 3} {
		mustNot(t, keep(reader, number))
	}
	w.reopen(0)
	wantErr(t, keep(reader, 2), ledger.ErrSuperseded)
	want(1)

	// A damaged file is not shown, and does not keep out the next report.
	dir := filepath.Join(w.dirs[0], w.id().Hex(), "drill")
	damage(t, filepath.Join(dir, must(os.ReadDir(dir))[0].Name()))
	want(0)
	mustNot(t, keep(reader, 2))

	// The number of files is bounded: those that do not count give way.
	for i := range ledger.MaxDrillReports - 1 {
		mustNot(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%064x", i)), nil, 0o600))
	}
	mustNot(t, keep(other, 1))
	if n := len(must(os.ReadDir(dir))); n != ledger.MaxDrillReports {
		t.Errorf("%d files", n)
	}
	want(2)

	w.run(w.owner, w.owner.Revoke(reader.Public()))
	want(1)
	wantErr(t, keep(reader, 4), ledger.ErrForbidden)
}
