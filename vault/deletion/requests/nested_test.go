//go:build slow

package requests_test

import (
	"bytes"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// Any peer can add an unknown key to a certificate and hand it to the members first. If it is nested so deeply
// that no answer can contain it, they must refuse it: else they could never list a release again.
func TestNestedCertificateHidesNoRelease(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	vault := b.Vault.ID()
	entry, segments := b.Snapshot("one", 1)
	release := b.Vault.Release(b.Request(b.Vault.Owner, []ident.CID{entry}).CID(), segments...)
	id := ident.SumDagCBOR(release)

	// offer gives each member the certificate in all depths, the deepest first. It returns the release
	// as a client then learns and caches it.
	offer := func(cert []byte, give func(member int, cert []byte) error) *releases.Release {
		t.Helper()
		for i := range b.Stores {
			for levels := 32; levels > 4; levels-- {
				if give(i, ledgertest.Nested(cert, levels)) == nil {
					break
				}
			}
			b.Must(give(i, cert))
		}
		dir := t.TempDir()
		learnt, cached := releases.New(dir), releases.New(dir)
		b.Take(learnt, 0)
		learnt.Save()
		if cached.Load(b.Charters()); cached.Certs[id] == nil {
			t.Fatal("the release cannot be cached")
		}
		return cached.Certs[id]
	}
	words := func(sign func(member int) (ident.Signed, error)) (out []ident.Signed) {
		for i := range b.Stores {
			word, err := sign(i)
			b.Must(err)
			out = append(out, word)
		}
		return out
	}

	cert, _, err := ledger.NewReleaseCertificate(release, words(func(i int) (ident.Signed, error) { return b.Stores[i].Consent(vault, ident.PublicKey{}, release) }), b.Vault.Charter)
	b.Must(err)
	got := offer(cert, func(i int, cert []byte) error { return b.Stores[i].Release(vault, cert) })
	if !got.Forgets() || !slices.Equal(got.Content.Segments, segments) || bytes.Equal(got.Cert, cert) {
		t.Error("a certificate with a shallow unknown key is not kept as it came")
	}

	undo, err := ledger.SignUndo(b.Vault.Owner, ledger.Undo{Vault: vault, Charter: b.Vault.Charter.CID(), Release: id, Clock: ledger.Millis(b.Now)})
	b.Must(err)
	cert, _, err = ledger.NewUndoCertificate(id, words(func(i int) (ident.Signed, error) { return b.Stores[i].Undo(vault, undo) }), b.Vault.Charter)
	b.Must(err)
	if !offer(cert, func(i int, cert []byte) error { return b.Stores[i].Undone(vault, cert) }).TakenBack() {
		t.Error("the undo is not listed")
	}
}
