package content

import (
	"io"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
)

// PlainSum computes the CID of a plaintext while it passes; without a hasher it lets
// it pass.
type PlainSum struct{ h *blake3.Hasher }

// NewPlainSum returns a sum that hashes only if it is wanted.
func NewPlainSum(wanted bool) PlainSum {
	if !wanted {
		return PlainSum{}
	}
	return PlainSum{blake3.New()}
}

func (s PlainSum) Write(p []byte) (int, error) {
	if s.h != nil {
		s.h.Write(p)
	}
	return len(p), nil
}

// CID names what has passed.
func (s PlainSum) CID() ident.CID {
	var sum [ident.HashSize]byte
	s.h.Sum(sum[:0])
	return ident.NewCID(ident.Raw, sum)
}

// Summed writes to w, and sums the same bytes meanwhile.
type Summed struct {
	W   io.Writer
	Sum PlainSum
}

func (s Summed) Write(p []byte) (int, error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.Sum.Write(p)
	}()
	n, err := s.W.Write(p)
	<-done
	return n, err
}
