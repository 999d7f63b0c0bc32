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
// SPEC: A member keeps 256 MiB of charters and successions for the unlisted vaults of one subnet

const charterBytes = 256 << 20

// roomForSuccession refuses a link that would bring a charter into force for which there is no room.
func (l *Server) roomForSuccession(p *volume.Stores, vault ident.CID, link ledger.Link) error {
	if len(link.Acks) == 0 || l.Policy.Listed(vault) {
		return nil
	}
	charter, err := p.Member.Charter(vault)
	if e, bad := ledger.VerifyEntry(link.Entry); err != nil || bad != nil || e.Charter != charter.CID() {
		return nil // it brings nothing new
	}
	groups, err := p.Book.BySource([]ident.CID{vault})
	for from := range groups {
		err = l.roomForCharter(p, from, sizeOf(link))
	}
	return err
}

// roomForCharter decides whether a network's vaults may have so many more bytes of charters.
func (l *Server) roomForCharter(p *volume.Stores, from string, size int) error {
	vaults, err := p.Book.PaidBy(from, slices.DeleteFunc(p.Member.All(), l.Policy.Listed))
	if err != nil {
		return err
	}
	most := cmp.Or(l.MaxCharterBytes, charterBytes)
	for _, v := range vaults {
		chain, err := p.Member.Chain(v)
		if err != nil {
			continue // it was dropped meanwhile
		}
		size += len(chain.Charters()[0].Object)
		for _, link := range chain.Successions() {
			size += sizeOf(link)
		}
		if size > most {
			return fullError{fmt.Errorf("the vaults of this network have %d MiB of charters here; the operator can list yours: holdfast node allow", most>>20)}
		}
	}
	return nil
}

func sizeOf(link ledger.Link) int {
	size := len(link.Entry.Object) + len(link.Cert) + len(link.Body)
	for _, ack := range link.Acks {
		size += len(ack.Object)
	}
	return size
}
