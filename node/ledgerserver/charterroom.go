package ledgerserver

import (
	"cmp"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
)

// This file holds the rule of how much memory charters take. A member keeps all of them there, and reads
// them again at each start, so that a restart would not help.
//
// SPEC: A member keeps 256 MiB of charters and successions for the unlisted vaults of one subnet.
//
// SPEC: Above 4 MiB, a subnet may have only as much as all together leave of 512 MiB

const (
	charterBytes = 256 << 20
	leastPart    = 64
	sparePart    = 1024
)

// roomForSuccession refuses a link that would bring a charter into force for which there is no room.
func (l *Server) roomForSuccession(p *volume.Stores, vault ident.CID, link ledger.Link) error {
	if len(link.Acks) == 0 || l.Policy.Listed(vault) {
		return nil
	}
	charter, err := p.Member.Charter(vault)
	if e, bad := ledger.VerifyEntry(link.Entry); err != nil || bad != nil || e.Charter != charter.CID() {
		return nil // it brings nothing new
	}
	return l.roomInVault(p, vault, sizeOf(link))
}

// roomForFreeze refuses to freeze for a successor that would then be refused: a frozen vault takes no backups.
// The succession is larger than the charter, by an amount that is not known yet.
//
// SPEC: It freezes only with room for the successor and 256 KiB.
func (l *Server) roomForFreeze(p *volume.Stores, vault ident.CID, successor ident.Signed) error {
	if l.Policy.Listed(vault) {
		return nil
	}
	return l.roomInVault(p, vault, len(successor.Object)+cmp.Or(l.MaxCharterBytes, charterBytes)/sparePart)
}

// roomInVault is roomForCharter for the network that a vault counts toward.
func (l *Server) roomInVault(p *volume.Stores, vault ident.CID, size int) error {
	groups, err := p.Book.BySource([]ident.CID{vault})
	for from := range groups {
		err = l.roomForCharter(p, from, size)
	}
	return err
}

// roomForCharter decides whether a network's vaults may have so many more bytes of charters. The least share
// does not depend on others, who could else keep every vault from its next charter.
func (l *Server) roomForCharter(p *volume.Stores, from string, size int) error {
	unlisted := slices.DeleteFunc(p.Member.All(), l.Policy.Listed)
	vaults, err := p.Book.PaidBy(from, slices.Clone(unlisted))
	if err != nil {
		return err
	}
	most, own := cmp.Or(l.MaxCharterBytes, charterBytes), size+sizeOfChains(p, vaults)
	if own <= most/leastPart || own <= 2*most-size-sizeOfChains(p, unlisted) {
		return nil
	}
	return fullError{fmt.Errorf("the vaults of this network have %d MiB of rule sets here; the operator can list yours: holdfast node allow", own>>20)}
}

func sizeOfChains(p *volume.Stores, vaults []ident.CID) (size int) {
	for _, v := range vaults {
		chain, err := p.Member.Chain(v)
		if err != nil {
			continue // it was dropped meanwhile
		}
		size += len(chain.Charters()[0].Object)
		for _, link := range chain.Successions() {
			size += sizeOf(link)
		}
	}
	return size
}

func sizeOf(link ledger.Link) int {
	size := len(link.Entry.Object) + len(link.Cert) + len(link.Body)
	for _, ack := range link.Acks {
		size += len(ack.Object)
	}
	return size
}
