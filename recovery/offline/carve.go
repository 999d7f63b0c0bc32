package offline

import (
	"bytes"
	"context"
	"encoding/binary"
	"iter"
	"path/filepath"
	"slices"
	"strconv"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/recovery/disks"
	"holdfast/vault/guardian"
)

// carved is what was found of charters in the bytes of files that cannot be read as what they are.
// Every holder of shards has the vault's first charter in a database, also one that keeps no ledger.
type carved struct {
	first map[ident.CID]ident.Signed // verified first charters
	salts [][32]byte                 // that stand before the owner's key; unverified

	sealed [][]byte // that may be a charter's secret or envelope
	seen   map[string]bool
}

const (
	carveWindow = 8 << 20
	// maxSalts is how many salts one volume may propose: each is tried on all shards.
	maxSalts = 4
	// maxSealed is how many sealed files one volume may propose.
	maxSealed = 1024
	// maxTrials bounds the signatures that one window can have checked.
	maxTrials = 4096
)

// carve searches the charter files and the databases of all volumes, as plain bytes.
func carve(ctx context.Context, set *disks.Set, owner ident.PublicKey) carved {
	c := carved{first: map[ident.CID]ident.Signed{}, seen: map[string]bool{}}
	vaults := set.Vaults()
	for _, v := range set.Volumes {
		limit, sealed := len(c.salts)+maxSalts, len(c.sealed)+maxSealed
		for _, path := range carvable(set, v, vaults) {
			for p := range windows(ctx, set, path) {
				c.findCharters(p, vaults)
				c.findSalts(p, owner, limit)
				c.findSealed(p, sealed)
			}
		}
	}
	// Every copy of a secret may be damaged, in a file that cannot be mended as a whole.
	limit := len(c.sealed) + maxSealed
	for _, id := range vaults {
		for number := range charterNumbers(set, id) {
			for p := range readings(set, id, maxCharterFile, "charter", number) {
				if ctx.Err() != nil {
					return c
				}
				c.findSealed(p, limit)
			}
		}
	}
	return c
}

// windows yields a file in pieces that overlap by more than any structure that is sought. Bad blocks are zeros.
func windows(ctx context.Context, set *disks.Set, path string) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if ctx.Err() != nil {
			return
		}
		f, size, err := set.OpenWhole(path, disks.MaxFile)
		if err != nil {
			return
		}
		defer f.Close()
		window := make([]byte, min(carveWindow, size))
		for at := int64(0); at < size && ctx.Err() == nil; at += carveWindow - maxCharterFile {
			p := window[:min(carveWindow, size-at)]
			if f.ReadAt(p, at); !yield(p) {
				return
			}
		}
	}
}

func carvable(set *disks.Set, v *disks.Volume, vaults []ident.CID) (paths []string) {
	for _, id := range vaults {
		dir := filepath.Join(v.Ledger(id), "charter")
		for e := range set.List(dir) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return append(paths, v.Book(), v.Votes())
}

// charterNumbers returns the names of a vault's charter files on any volume.
func charterNumbers(set *disks.Set, vault ident.CID) map[string]bool {
	names := map[string]bool{}
	for _, v := range set.Volumes {
		for e := range set.List(filepath.Join(v.Ledger(vault), "charter")) {
			if n, err := strconv.Atoi(e.Name()); err == nil && n > 0 && n <= ledger.MaxCharters {
				names[strconv.Itoa(n)] = true
			}
		}
	}
	return names
}

// findCharters looks for signed objects: the CBOR of {"o": bytes, "s": signature}.
func (c *carved) findCharters(p []byte, vaults []ident.CID) {
	const start = "\xa2\x61o"
	for trials := 0; trials < maxTrials; p = p[1:] {
		at := bytes.Index(p, []byte(start))
		if at < 0 {
			return
		}
		p = p[at:]
		if !bytes.Contains(p[:min(len(p), 128)], []byte("\x64salt")) {
			continue
		}
		n, _ := wire.ItemLength(p[:min(len(p), maxCharterFile)]) // Decode refuses the same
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

// findSealed looks for age files that have the size of a secret or an envelope, by the CBOR head before them.
func (c *carved) findSealed(p []byte, limit int) {
	const head, magic = 3, "age-encryption.org/v1\n"
	secret, envelope := guardian.SealedSizes()
	for at := head; at < len(p) && len(c.sealed) < limit; at++ {
		next := bytes.Index(p[at:], []byte(magic))
		if next < 0 {
			return
		}
		at += next
		n := int(binary.BigEndian.Uint16(p[at-2:]))
		if bytes.HasSuffix(p[:at-head], []byte("secret")) {
			n = secret
		}
		if n >= secret && n <= min(envelope, len(p)-at) && !c.seen[string(p[at:at+n])] {
			c.seen[string(p[at:at+n])] = true
			c.sealed = append(c.sealed, bytes.Clone(p[at:at+n]))
		}
	}
}
