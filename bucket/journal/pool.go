package journal

import (
	"math/bits"
	"sync"

	"holdfast/erasure"
)

// Buffers are pooled in sizes of 2^i * (1 + j/4) bytes, from pooledFrom on.
const pooledFrom = 32 << 10

var pools [4 * 64]sync.Pool

func sizeClass(n int) (class, size int) {
	shift := bits.Len(uint(n-1)) - 3
	quarters := (n-1)>>shift + 1
	return 4*shift + quarters - 5, quarters << shift
}

// Buffer returns n bytes with any content. They may be given to Recycle.
func Buffer(n int) []byte {
	if n < pooledFrom {
		return make([]byte, n)
	}
	class, size := sizeClass(n)
	if p, ok := pools[class].Get().(*[]byte); ok {
		return (*p)[:n]
	}
	return make([]byte, n, size)
}

// Recycle takes back a buffer that is no longer used.
func Recycle(p []byte) {
	if cap(p) < pooledFrom {
		return
	}
	if class, size := sizeClass(cap(p)); size == cap(p) {
		pools[class].Put(&p)
	}
}

var coders sync.Map // erasure.Code to *erasure.Coder

// coderOf returns the coder of a valid code.
func coderOf(code erasure.Code) *erasure.Coder {
	if c, ok := coders.Load(code); ok {
		return c.(*erasure.Coder)
	}
	c, err := erasure.NewCoder(code)
	if err != nil {
		panic("journal: " + err.Error())
	}
	coders.Store(code, c)
	return c
}
