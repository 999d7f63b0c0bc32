package disk

import (
	"holdfast/internal/direct"
	"holdfast/store"
)

// bufferSize is how much is collected before it is written with one call, and
// room for the group that is hashed last.
const bufferSize = 512<<10 + store.GroupSize

// newBuffer makes a buffer whose first byte is aligned.
func newBuffer() *[bufferSize]byte { return (*[bufferSize]byte)(direct.Buffer(bufferSize)) }
