package p2p

import (
	"bytes"
	"testing"
)

// Trimming never makes a message longer, leaves no more peers than asked for, and has nothing to do a second time.
func FuzzTrim(f *testing.F) {
	peer := tagged(closerTag, append(tagged(idTag, make([]byte, minPeerID)), addrTag, 8, 4, 127, 0, 0, 1, 6, 0, 80))
	f.Add(bytes.Repeat(peer, 3))
	f.Add(append([]byte{1<<3 | withNumber, 4, providerTag, 0}, peer...))
	f.Add([]byte{closerTag, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1})
	f.Fuzz(func(t *testing.T, m []byte) {
		out, err := trim(m, 2)
		if err != nil {
			return
		}
		if again, err := trim(out, 2); err != nil || !bytes.Equal(again, out) || len(out) > len(m) {
			t.Fatalf("%x, then %x, %v", out, again, err)
		}
		peers := 0
		for len(out) > 0 {
			field, _ := cutField(out)
			if out = out[len(field.whole):]; field.tag == closerTag || field.tag == providerTag {
				peers++
			}
		}
		if peers > 2 {
			t.Fatalf("%d peers", peers)
		}
	})
}
