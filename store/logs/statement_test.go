package logs

import (
	"bytes"
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

var (
	testNode  = ident.NewPrivateKey([ident.SeedSize]byte{1})
	testVault = ident.SumDagCBOR([]byte("vault"))
)

func testStatement(t testing.TB) (Name, []byte) {
	row := File{Name: Name{Number: 3, Row: 1}, Size: 6, Written: 7}
	name, file, err := SignStatement(testNode, testVault, Statement{Lane: ident.PublicKey{2}, Epoch: 5, Files: []StatedFile{Stated(row, []byte("record"))}})
	if err != nil {
		t.Fatal(err)
	}
	return name, file
}

func TestAStatementCountsOnlyForItsSigner(t *testing.T) {
	name, file := testStatement(t)
	s, err := VerifyStatement(testVault, name, file)
	if err != nil || !name.IsStatement() || !name.Valid() || s.Node != testNode.Public() {
		t.Fatalf("%v: %+v, %v", name, s, err)
	}
	var signed ident.Signed
	if err := wire.Decode(file, &signed); err != nil {
		t.Fatal(err)
	}
	liar := ident.NewPrivateKey([ident.SeedSize]byte{2})
	otherEpoch := name
	otherEpoch.Epoch++
	for what, c := range map[string]struct {
		vault ident.CID
		name  Name
		file  []byte
	}{
		"another vault":       {ident.SumDagCBOR(nil), name, file},
		"another epoch":       {testVault, otherEpoch, file},
		"another node's name": {testVault, StatementName(s.Lane, s.Epoch, liar.Public()), file},
		"another signer":      {testVault, name, wire.MustEncode(liar.Sign(StatementLabel, testVault, signed.Object))},
		"a torn file":         {testVault, name, file[:len(file)-1]},
	} {
		if _, err := VerifyStatement(c.vault, c.name, c.file); !errors.Is(err, ErrStatement) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// No other file passes for the one statement that the node has signed.
func FuzzVerifyStatement(f *testing.F) {
	name, file := testStatement(f)
	f.Add(file)
	f.Fuzz(func(t *testing.T, p []byte) {
		if _, err := VerifyStatement(testVault, name, p); (err == nil) != bytes.Equal(p, file) {
			t.Errorf("%x: %v", p, err)
		}
	})
}
