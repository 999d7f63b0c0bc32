//go:build slow

package rootreceipt

import (
	"bytes"
	"errors"
	"os"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// stored returns one of two receipts of the same root, which one device has made at different commits.
func stored(t *testing.T, name string) (file []byte, d document, s Shown) {
	t.Helper()
	file, err := os.ReadFile("testdata/" + name + ".receipt")
	if err == nil {
		s, err = Verify(file)
	}
	if err == nil {
		err = wire.Decode(file[len(magic):], &d)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file, d, s
}

func TestStatementIsBoundToItsCommit(t *testing.T) {
	file, first, shown := stored(t, "first")
	_, second, later := stored(t, "second")
	if !shown.Commit.Whole || later.Commit.Whole || shown.Statement.Root != later.Statement.Root {
		t.Fatalf("the stored receipts show %+v and %+v", shown.Statement, later.Statement)
	}
	with := func(s ident.Signed) []byte {
		return append([]byte(magic), wire.MustEncode(document{version, first.Receipt, s})...)
	}
	if !bytes.Equal(with(first.Statement), file) {
		t.Fatal("the encoding has changed")
	}
	larger := shown.Statement
	larger.Bytes++
	for name, forged := range map[string][]byte{
		"another commit": with(second.Statement),
		"another signer": with(ident.NewPrivateKey([ident.SeedSize]byte{1}).Sign(label, shown.Commit.Chain.ID(), first.Statement.Object)),
		"another size":   with(ident.Signed{Object: wire.MustEncode(larger), Signature: first.Statement.Signature}),
		"cut off":        file[:len(file)-1],
		"longer":         append(bytes.Clone(file), 0),
	} {
		if _, err := Verify(forged); !errors.Is(err, ledger.ErrProof) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDigestIsSHA256(t *testing.T) {
	if got := Digest([]byte("abc")); got != "0xba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad" {
		t.Error(got)
	}
}
