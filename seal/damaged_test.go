package seal

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"
)

// Damage costs only the piece that it is in, also the last.
func TestDamagedSection(t *testing.T) {
	id, err := Entropy{1}.Identity(make([]byte, 32), 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{2*pieceSize + 1, 3 * pieceSize} {
		plain := make([]byte, size)
		rand.NewChaCha8([32]byte{}).Read(plain)
		for bad := range 3 {
			sealed, err := SealBytes(plain, id.Recipient())
			if err != nil {
				t.Fatal(err)
			}
			sealed[int(headerSize(1))+nonceSize+bad*sealedPiece] ^= 1
			key, unwrapped := UnwrapHead(sealed[:HeadSize], []Identity{{}, id})
			s, err := OpenDamagedSection(bytes.NewReader(sealed), int64(len(sealed)), key)
			if unwrapped != nil || err != nil {
				t.Fatal(unwrapped, err)
			}
			for i := range 3 {
				want := plain[i*pieceSize : min(size, (i+1)*pieceSize)]
				got := make([]byte, len(want))
				_, err := s.file.ReadAt(got, int64(i*pieceSize))
				if errors.Is(err, ErrSealed) != (i == bad) || bytes.Equal(got, want) == (i == bad) {
					t.Errorf("%d bytes, piece %d damaged, piece %d read: %v", size, bad, i, err)
				}
			}
		}
	}
}
