package snapshot

import (
	"os"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// The committed snapshot still verifies.
func TestVectorSnapshot(t *testing.T) {
	p, err := os.ReadFile("testdata/snapshot.cbor")
	if err != nil {
		t.Fatal(err)
	}
	var signed ident.Signed
	if err := wire.Decode(p, &signed); err != nil {
		t.Fatal(err)
	}
	want := SampleSnapshot()
	s, err := VerifySnapshot(signed, want.Lane, want.Vault)
	if err != nil || s.Root != want.Root || s.Stats != want.Stats {
		t.Fatal(s, err)
	}
}
