package offline

import (
	"bytes"
	"context"
	"encoding/binary"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/disks"
)

// carved is what was found of charters in the bytes of files that cannot be read as what they are.
// Every holder of shards has the vault's first charter in a database, also one that keeps no ledger.
type carved struct {
	first map[ident.CID]ident.Signed // verified first charters
	salts [][32]byte                 // that stand before the owner's key; unverified
}

const (
	carveWindow = 8 << 20
	// maxSalts is how many salts one volume may propose: each is tried on all shards.
	maxSalts = 4
	// maxTrials bounds the signatures that one window can have checked.
	maxTrials = 4096
)

// carve searches the charter files and the databases of all volumes, as plain bytes.
func carve(ctx context.Context, set *disks.Set, owner ident.PublicKey) carved {
	c := carved{first: map[ident.CID]ident.Signed{}}
	vaults, window := set.Vaults(), make([]byte, carveWindow)
	for _, v := range set.Volumes {
		limit := len(c.salts) + maxSalts
		for _, path := range carvable(set, v, vaults) {
			f, err := set.Open(path)
			if err != nil {
				continue
			}
			for at := int64(0); at < f.Size() && ctx.Err() == nil; at += carveWindow - maxCharterFile {
				p := window[:min(carveWindow, f.Size()-at)]
				f.ReadAt(p, at) // bad blocks are zeros
				c.findCharters(p, vaults)
				c.findSalts(p, owner, limit)
			}
			f.Close()
		}
	}
	return c
}

func carvable(set *disks.Set, v *disks.Volume, vaults []ident.CID) (paths []string) {
	add := func(dir, suffix string) {
		for e := range set.List(dir) {
			if strings.HasSuffix(e.Name(), suffix) && e.Type().IsRegular() {
				paths = append(paths, filepath.Join(dir, e.Name()))
			}
		}
	}
	for _, id := range vaults {
		add(filepath.Join(v.Ledger(id), "charter"), "")
	}
	add(v.Dir, "book.db")
	add(filepath.Dir(v.Ledger(vaults[0])), "member.db")
	return paths
}

// findCharters looks for signed objects: the CBOR of {"o": bytes, "s": signature}.
func (c *carved) findCharters(p []byte, vaults []ident.CID) {
	const start, signature, longest = "\xa2\x61o", len("\x61s\x58\x43") + 67, len("\xa2\x61o") + 5
	for trials := 0; trials < maxTrials; p = p[1:] {
		at := bytes.Index(p, []byte(start))
		if at < 0 || len(p)-at < longest {
			return
		}
		p = p[at:]
		var n int64
		switch head := p[len(start):]; head[0] { // a charter is longer than 255 bytes
		case 0x59:
			n = 3 + int64(binary.BigEndian.Uint16(head[1:]))
		case 0x5a:
			n = 5 + int64(binary.BigEndian.Uint32(head[1:]))
		}
		n += int64(len(start) + signature)
		if n > int64(min(len(p), maxCharterFile)) || !bytes.Contains(p[:min(n, 128)], []byte("\x64salt")) {
			continue
		}
		trials++
		var s ident.Signed
		if wire.Decode(bytes.Clone(p[:n]), &s) != nil || !slices.Contains(vaults, s.CID()) {
			continue
		}
		if _, err := ledger.VerifyFirstCharter(s); err == nil {
			c.first[s.CID()] = s
		}
	}
}

// findSalts relies on the order of a charter's keys: the owner directly follows the salt.
func (c *carved) findSalts(p []byte, owner ident.PublicKey, limit int) {
	const between = len("\x65owner")
	key, _ := wire.Encode(owner) // a key always has an encoding
	for len(c.salts) < limit {
		at := bytes.Index(p, key)
		if at < 0 {
			return
		}
		if end := at - between; end >= 32 && string(p[end:at]) == "\x65owner" {
			if salt := [32]byte(p[end-32:]); !slices.Contains(c.salts, salt) {
				c.salts = append(c.salts, salt)
			}
		}
		p = p[at+1:]
	}
}
