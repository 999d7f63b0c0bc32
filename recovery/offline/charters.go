package offline

import (
	"iter"
	"strconv"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/recovery/disks"
)

// charters are those of one vault that the disks have.
type charters struct {
	chain  ledger.Chain     // that were provably in force; zero if the first is lost
	signed []ledger.Charter // those of the chain, and later ones whose succession is lost

	entries []ident.CID // that put those of the chain in force
}

const maxCharterFile = ledger.MaxCharter + ledger.MaxSmall

// readCharters takes each charter from any volume that has it. Spare is a first charter from elsewhere, or zero.
func readCharters(set *disks.Set, vault ident.CID, spare ident.Signed) (c charters) {
	for s := range signedIn(readings(set, vault, maxCharterFile, "charter", "1")) {
		if c.begin(vault, s) {
			break
		}
	}
	if c.chain.IsZero() && !c.begin(vault, spare) {
		return c
	}
	for c.succeed(set) {
	}
	c.signed = c.chain.Since(vault)
	for len(c.signed) < ledger.MaxCharters && c.follow(set) {
	}
	return c
}

func (c *charters) begin(vault ident.CID, first ident.Signed) bool {
	chain, err := ledger.NewChain(first)
	if err != nil || chain.ID() != vault {
		return false
	}
	c.chain = chain
	return true
}

// succeed adds the charter that a quorum has put in force next. In a vault that follows its operators, a former quorum
// may have forged a second one. The chain then ends before both, so that neither makes an entry void.
func (c *charters) succeed(set *disks.Set) bool {
	var next ledger.Chain
	var entry ident.CID
	for p := range readings(set, c.chain.ID(), ledger.MaxLink, "charter", strconv.Itoa(c.chain.Len()+1)+".link") {
		l, err := ledger.ParseLink(p)
		if err != nil || l.Entry.CID() == entry {
			continue
		}
		longer, err := c.chain.Append(l)
		if err != nil {
			continue
		}
		if entry.Defined() {
			return false
		}
		next, entry = longer, l.Entry.CID()
		if !c.chain.Current().Follows() {
			break
		}
	}
	if entry.Defined() {
		c.chain, c.entries = next, append(c.entries, entry)
	}
	return entry.Defined()
}

// follow adds the charter that the owner or the members have signed next. It names keys and guardians, and proves no entry.
func (c *charters) follow(set *disks.Set) bool {
	for s := range signedIn(readings(set, c.chain.ID(), maxCharterFile, "charter", strconv.Itoa(len(c.signed)+1))) {
		if next, err := ledger.VerifyNextCharter(s, c.signed[len(c.signed)-1]); err == nil {
			c.signed = append(c.signed, next)
			return true
		}
	}
	return false
}

func signedIn(files iter.Seq[[]byte]) iter.Seq[ident.Signed] {
	return func(yield func(ident.Signed) bool) {
		for p := range files {
			var s ident.Signed
			if wire.Decode(p, &s) == nil && !yield(s) {
				return
			}
		}
	}
}
