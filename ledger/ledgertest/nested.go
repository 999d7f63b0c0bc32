package ledgertest

import (
	"bytes"
	"slices"
)

// Nested adds an unknown key to an encoded structure of fewer than 23 keys. Its value makes the structure so
// many levels deep.
func Nested(p []byte, levels int) []byte {
	const key = "\x77zzzzzzzzzzzzzzzzzzzzzzz" // longer than any known key, so it sorts last
	return slices.Concat([]byte{p[0] + 1}, p[1:], []byte(key), bytes.Repeat([]byte{0x81}, levels-2), []byte{0})
}
