package order

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func seatsOf(c ledger.Charter) (all Seats) {
	for _, m := range c.Members {
		all = append(all, Seat{m.Operator, m.Node})
	}
	return all
}

func orderFor(t testing.TB, v *ledgertest.Vault, request ident.CID) []byte {
	file, err := Sign(v.Owner, Order{Vault: v.ID(), Requests: []ident.CID{request}})
	must(t, err)
	return file
}

func TestOnlyAVaultOfTheStoreAloneIsSole(t *testing.T) {
	v, stranger := ledgertest.NewVault("own", 4), ledgertest.Key("stranger").Public()
	all := seatsOf(v.Charter)
	must(t, all.CheckSole(v.Charter))
	for name, change := range map[string]func(*ledger.Charter){
		"guardians":                 ledgertest.Guardians(1, 1),
		"another node of a seat":    func(c *ledger.Charter) { c.Members[0].Node = stranger },
		"another operator's member": func(c *ledger.Charter) { c.Members[0].Operator = stranger },
		"an admitted holder":        func(c *ledger.Charter) { c.Admitted = []ident.PublicKey{stranger} },
		"a roster":                  func(c *ledger.Charter) { c.Roster = v.ID() },
	} {
		c := v.Draft("own")
		if change(&c); all.CheckSole(c) == nil {
			t.Errorf("an order counts despite %s", name)
		}
	}
}

func TestADamagedOrderDoesNotCountAndIsNotCopied(t *testing.T) {
	v, dir, remade := ledgertest.NewVault("own", 4), t.TempDir(), t.TempDir()
	intact, damaged := ident.SumDagCBOR([]byte("intact")), ident.SumDagCBOR([]byte("damaged"))
	file := orderFor(t, v, intact)
	must(t, Place(dir, file))
	must(t, Place(dir, bytes.Replace(file, intact.Bytes(), damaged.Bytes(), 1)))
	must(t, os.WriteFile(filepath.Join(dir, folderName, ".DS_Store"), nil, 0o600))
	must(t, Copy(dir, remade))
	for folder, hasDamage := range map[string]bool{dir: true, remade: false} {
		b := NewBook(folder, seatsOf(v.Charter))
		if err := b.Load(); (err != nil) != hasDamage {
			t.Errorf("damage: %v", err)
		}
		if !b.Covers(v.Charter, intact) || b.Covers(v.Charter, damaged) || b.Covers(v.Charter, ident.CID{}) {
			t.Error("the book covers something else than the intact order")
		}
	}
}

// FuzzOrder: whatever verifies under the owner's key is the order that was signed.
func FuzzOrder(f *testing.F) {
	v, request := ledgertest.NewVault("own", 4), ident.SumDagCBOR([]byte("request"))
	f.Add(orderFor(f, v, request))
	f.Fuzz(func(t *testing.T, file []byte) {
		o, err := verify(file)
		if err == nil && o.Owner == v.Charter.Owner && (o.Vault != v.ID() || len(o.Requests) != 1 || o.Requests[0] != request) {
			t.Errorf("verified: %+v", o)
		}
	})
}
