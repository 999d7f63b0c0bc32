package logstore

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/logs"
)

// Names of markers. Each parser accepts only what its writer produces.
const (
	fencePrefix = "fence." // and the epoch, in a lane's folder
	orderPrefix = "order." // and the generation, in a vault's folder
	tempPrefix  = "tmp."   // a copy that is arriving
	separator   = "_"      // follows a log's name

	abandonedPrefix = "abandoned." // and the epoch, in a lane's folder
)

// closing says that a shard here begins with all bytes of a log.
type closing struct {
	serial  uint64
	segment ident.CID
	index   int
	covers  bool // the segment is certified, and the log's own file may go
}

func (c closing) key(vault ident.CID) store.Key {
	return store.Key{Vault: vault, Segment: c.segment, Index: c.index}
}

func closingName(e *entry, c closing) string {
	state := "closed"
	if c.covers {
		state = "covered"
	}
	return fmt.Sprintf("%v_%s_%d_%d_%d_%s_%d", e.name, state, c.serial, e.size, e.written, c.segment.Hex(), c.index)
}

// parseClosing returns the log as it was closed, with that one closing.
func parseClosing(lane ident.PublicKey, s string) (e entry, ok bool) {
	parts := strings.Split(s, separator)
	if len(parts) != 7 {
		return e, false
	}
	c := closing{covers: parts[1] == "covered"}
	e.name, ok = logs.ParseName(lane, parts[0])
	c.serial, _ = strconv.ParseUint(parts[2], 10, 63)
	e.size, _ = strconv.ParseInt(parts[3], 10, 64)
	e.written, _ = strconv.ParseInt(parts[4], 10, 64)
	digest, _ := parseHex(parts[5])
	c.segment = ident.NewCID(ident.DagCBOR, digest)
	c.index, _ = strconv.Atoi(parts[6])
	e.closings = []closing{c}
	return e, ok && e.size > 0 && e.size <= logs.MaxSize && c.index >= 0 && c.index <= logs.MaxRow && closingName(&e, c) == s
}

func giverName(n logs.Name, giver ident.PublicKey) string {
	return n.String() + "_from_" + keyName(giver)
}

func parseGiver(lane ident.PublicKey, s string) (logs.Name, ident.PublicKey, bool) {
	name, digits, _ := strings.Cut(s, "_from_")
	n, named := logs.ParseName(lane, name)
	giver, ok := parseHex(digits)
	return n, giver, named && ok && n.Copy != 0
}

func keyName(k ident.PublicKey) string { return hex.EncodeToString(k[:]) }

func parseHex(s string) (digest [ident.HashSize]byte, ok bool) {
	p, _ := hex.DecodeString(s)
	copy(digest[:], p)
	return digest, hex.EncodeToString(digest[:]) == s
}

func numberName(prefix string, n uint64) string { return prefix + strconv.FormatUint(n, 10) }

// parseNumber returns 0 for any other name.
func parseNumber(prefix, s string) uint64 {
	n, _ := strconv.ParseUint(strings.TrimPrefix(s, prefix), 10, 63)
	if numberName(prefix, n) != s {
		return 0
	}
	return n
}
