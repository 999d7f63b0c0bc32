package member

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of how many keys a node keeps outside the limit as a holder. Invented vaults
// can have a thousand charters each, and can leave and give their places to others every hour.
//
// SPEC: As a holder it then destroys the unused keys for earlier charters, unless the newest names them. Of
// vaults that have neither shards nor a ledger there, and are not listed, it keeps the newest 1,024 such keys.

// HolderKey is Key for the successor of the newest charter that this node knows as a holder.
func (s *Store) HolderKey(chain ledger.Chain) (ident.Signed, error) {
	superseded := map[[16]byte]bool{}
	for _, ch := range chain.Since(chain.ID()) {
		superseded[ledger.KeyNonce(ch.CID())] = ch.CID() != chain.Current().CID()
	}
	if v, err := s.vault(chain.ID()); err == nil { // a ledger that is behind needs this key to go on
		delete(superseded, ledger.KeyNonce(v.inForce().CID()))
	}
	own, _ := chain.Current().Member(s.cfg.Operator)
	err := s.keys.destroyIf(func(k voteKey) bool {
		return k.pending && k.vault == chain.ID() && superseded[k.nonce] && k.key.Public() != own.Vote
	})
	if err != nil {
		return ident.Signed{}, err
	}
	return s.Key(chain.ID(), ledger.KeyNonce(chain.Current().CID()), "")
}

// TrimKeys destroys all but the newest keys of vaults that have left. Those of a vault that the caller
// needs stay. It locks for one key at a time, so that no vote waits for all of them.
func (s *Store) TrimKeys(keep int, needed func(vault ident.CID) bool) error {
	stays := func(k voteKey) bool {
		_, err := s.vault(k.vault)
		return err == nil || needed(k.vault)
	}
	left := slices.DeleteFunc(s.keys.outsideLimit(), stays)
	slices.SortFunc(left, func(a, b voteKey) int { return a.made.Compare(b.made) })
	for _, k := range left[:max(len(left)-keep, 0)] {
		if stays(k) { // it was accepted meanwhile
			continue
		}
		if err := s.keys.destroy(k.vault, k.key.Public()); err != nil {
			return err
		}
	}
	return nil
}

// outsideLimit returns the pending keys of existing vaults that count toward no network.
func (r *keyring) outsideLimit() (keys []voteKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, k := range r.all {
		if k.pending && k.from == "" && k.vault.Defined() {
			keys = append(keys, k)
		}
	}
	return keys
}
