//go:build slow

package firstupload

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
)

func signer(tb testing.TB, owner ident.PrivateKey) Signer {
	tb.Helper()
	s := Signer{Vault: ident.SumDagCBOR([]byte("vault")), Device: ident.NewPrivateKey([ident.SeedSize]byte{2})}
	index, err := seal.NewIdentity([32]byte{3})
	if err != nil {
		tb.Fatal(err)
	}
	grant := ledger.Grant{Vault: s.Vault, Device: s.Device.Public(), Name: strings.Repeat("n", ledger.MaxName), Rights: ledger.Append, Index: index.Recipient().String(), Issued: 1}
	if s.Grant, err = ledger.SignGrant(owner, grant); err != nil {
		tb.Fatal(err)
	}
	return s
}

// A friend who runs 1.3.0 accepts no other new name.
func TestTheNameIsThatOfAProbe(t *testing.T) {
	name := Name(ident.NewCID(ident.DagCBOR, [ident.HashSize]byte{1}))
	if !regexp.MustCompile(`^probe/holdfast-[A-Z2-7]{26}$`).MatchString(name) || name != "probe/holdfast-AFMKWOI4W6GWLZJWREEJRU6TRO" {
		t.Fatal(name)
	}
	if spare := SpareName(ident.NewCID(ident.DagCBOR, [ident.HashSize]byte{1})); spare != "probe/holdfast-X7OOWNXGC55NOLFZQ65YSDVKAE" {
		t.Fatal(spare)
	}
}

// Only the signed bytes parse, and only for their vault and owner.
func FuzzParse(f *testing.F) {
	owner := ident.NewPrivateKey([ident.SeedSize]byte{1})
	s := signer(f, owner)
	entries := slices.Repeat([]ident.CID{s.Vault}, MaxEntries)
	file, err := s.Sign(entries)
	if err != nil {
		f.Fatal(err)
	}
	if note, err := parse(file, s.Vault, owner.Public()); err != nil || !slices.Equal(note.Entries, entries) {
		f.Fatal(note, err)
	}
	f.Add(file)
	f.Add(file[:len(file)/2])
	f.Fuzz(func(t *testing.T, p []byte) {
		if note, err := parse(p, s.Vault, owner.Public()); err == nil && !slices.Equal(note.Entries, entries) {
			t.Fatal("other entries verify")
		}
		if _, err := parse(p, s.Vault, s.Device.Public()); err == nil {
			t.Fatal("it verifies under another owner")
		}
		if _, err := parse(p, ident.SumDagCBOR(nil), owner.Public()); err == nil {
			t.Fatal("it verifies for another vault")
		}
	})
}
