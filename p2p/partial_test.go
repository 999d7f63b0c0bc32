package p2p

import (
	"testing"

	"holdfast/internal/wire"
	"holdfast/p2p/notice/partial"
)

// Release 1.3.0 reads a hello with the same decoder, into a struct without these keys.
func TestPartialDrainIsIgnoredByOldReaders(t *testing.T) {
	var old struct {
		V     uint64 `cbor:"v"`
		Clock int64  `cbor:"clock"`
		State State  `cbor:"state,omitempty"`
	}
	for _, hello := range []any{
		helloRequest{V: helloVersion, Clock: 7, Partial: true, Giving: true, From: 1, To: partial.End},
		helloAnswer{V: helloVersion, Clock: 7, Partial: true, Giving: true, From: 1, To: partial.End},
	} {
		if err := wire.DecodeVersion(wire.MustEncode(hello), helloVersion, &old); err != nil || old.Clock != 7 || old.State != Serving {
			t.Errorf("%T reads as %+v, %v", hello, old, err)
		}
	}
}
