package logs

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"

	"holdfast/internal/ident"
)

// Bounds of a Name.
const (
	MaxNumber = math.MaxInt64 // of epochs, logs and generations
	MaxRow    = 254
)

// Valid reports whether a file of that name can exist.
func (n Name) Valid() bool {
	return !n.Lane.IsZero() && n.Epoch >= 1 && n.Epoch <= MaxNumber && n.Number >= 1 && n.Number <= MaxNumber && n.Row >= 0 && n.Row <= MaxRow
}

// Compare orders the names of one lane as a Listing does.
func (n Name) Compare(o Name) int {
	return cmp.Or(cmp.Compare(n.Epoch, o.Epoch), cmp.Compare(n.Number, o.Number), cmp.Compare(n.Row, o.Row), cmp.Compare(n.Copy, o.Copy))
}

// String returns the file's name in its lane's folder: EPOCH.NUMBER.ROW, and .COPY for a copy.
func (n Name) String() string {
	if n.Copy == 0 {
		return fmt.Sprintf("%d.%d.%d", n.Epoch, n.Number, n.Row)
	}
	return fmt.Sprintf("%d.%d.%d.%016x", n.Epoch, n.Number, n.Row, n.Copy)
}

// ParseName reads what String returns for a valid name, and nothing else.
func ParseName(lane ident.PublicKey, s string) (Name, bool) {
	parts := strings.Split(s, ".")
	if len(parts) < 3 {
		return Name{}, false
	}
	// A part that is no number does not come back the same.
	n := Name{Lane: lane}
	n.Epoch, _ = strconv.ParseUint(parts[0], 10, 64)
	n.Number, _ = strconv.ParseUint(parts[1], 10, 64)
	n.Row, _ = strconv.Atoi(parts[2])
	if len(parts) > 3 {
		n.Copy, _ = strconv.ParseUint(parts[3], 16, 64)
	}
	return n, n.Valid() && n.String() == s
}

// CopyOf returns the Copy of a file with that BLAKE3 hash. It is never 0.
func CopyOf(hash [ident.HashSize]byte) uint64 { return max(1, binary.BigEndian.Uint64(hash[:])) }
