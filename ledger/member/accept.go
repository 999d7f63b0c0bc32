package member

import (
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Accept keeps a new vault, if this node is a member under this very vote key, and
// returns the signed acceptance. What is known already is accepted again in the
// same words. Who may create vaults is decided by the caller.
func (s *Store) Accept(charter ident.Signed) (ident.Signed, error) {
	v, err := s.newVault(charter)
	if err != nil {
		return ident.Signed{}, fmt.Errorf("accept vault: %w", err)
	}
	s.accepting.Lock()
	defer s.accepting.Unlock()
	if known, ok := s.vaults[v.id]; ok {
		v = known
	} else if err := s.keep(v); err != nil {
		return ident.Signed{}, fmt.Errorf("accept vault %s: %w", v.id, err)
	}
	return v.acceptance()
}

// emptyVault is what the folders and buckets of a vault take.
const emptyVault = 10 * blockSize

// keep writes a new vault down. The files come first: a folder that the database
// does not know is made again.
func (s *Store) keep(v *vault) (err error) {
	// The file of a first key names no vault, so only one accepted first charter may name that key.
	if s.keys.namesForeign(v.inForce()) {
		return fmt.Errorf("%w: it names a vote key of another vault", ledger.ErrNotMember)
	}
	// SPEC: A new member gets accept with the first charter, which it takes because it holds a
	// pending key for the vault
	_, waits := s.keys.waiting(v.id)
	if !waits && v.maySign() != nil {
		return v.maySign()
	}
	// Who is to be a member of a vault that exists takes its first charter as it is.
	if err := ledger.CheckSettings(ledger.Charter{}, v.inForce()); err != nil && !waits {
		return err
	}
	if len(s.vaults) >= s.cfg.MaxVaults {
		return fmt.Errorf("%w: %d vaults", ErrFull, s.cfg.MaxVaults)
	}
	defer func() {
		if err != nil {
			v.dirs.account.close()
		}
	}()
	v.dirs.account.capped = true
	// All of it is admitted at once, so that a refusal leaves no folders behind.
	size := emptyVault + pageFill*int64(len(v.signed.Object))
	if waits {
		size += keysOfAccepted * 2 * blockSize // each with its terms
	}
	if _, err := v.dirs.account.take(payer{}, size); err != nil {
		return err
	}
	if err := v.dirs.make(); err != nil {
		return err
	}
	if err := v.dirs.paidBy(payer{use: forUpkeep}).writeCharter(1, v.signed); err != nil {
		return err
	}
	now := ledger.Millis(s.cfg.Now())
	err = s.db.Update(func(tx *bolt.Tx) error {
		x, err := createIndex(tx, v.signed)
		// This node may have lost the vault's ledger, and a clock in doubt cannot say when.
		if err == nil && waits && s.firstSight() == undated {
			err = x.putNumber(aboutLoss, undated)
		}
		if err != nil {
			return err
		}
		return errors.Join(x.putNumber(aboutAccepted, now), x.putNumber(aboutCapped, 1), v.dirs.account.save(x))
	})
	if err == nil {
		err = s.present()
	}
	if err == nil {
		err = s.keys.belong(v.id)
	}
	if err == nil {
		s.keys.used(v.inForce())
		v.dirs.account.open(index{})
		s.mu.Lock()
		s.vaults[v.id] = v
		s.mu.Unlock()
	}
	return err
}

// createIndex makes an empty vault.
func createIndex(tx *bolt.Tx, charter ident.Signed) (index, error) {
	b, err := tx.CreateBucketIfNotExists(charter.CID().Bytes())
	if err != nil {
		return index{}, err
	}
	for _, name := range bucketNames() {
		if _, err := b.CreateBucketIfNotExists([]byte(name)); err != nil {
			return index{}, err
		}
	}
	x := index{b: b}
	return x, errors.Join(x.putCharter(charter), x.beginMoves())
}

// acceptance signs what the vault was accepted with. Who is to be a member signs with
// the key that waits for its charter.
func (v *vault) acceptance() (ident.Signed, error) {
	key, waits := v.store.keys.waiting(v.id)
	if err := v.maySign(); err == nil {
		key = v.voteKey()
	} else if !waits {
		return ident.Signed{}, err
	}
	a := ledger.Acceptance{Vault: v.id, Charter: v.inForce().CID(), Operator: v.store.cfg.Operator}
	err := v.read(func(x index) error {
		a.Time = x.number(aboutAccepted)
		return nil
	})
	if err != nil {
		return ident.Signed{}, err
	}
	return ledger.SignAcceptance(key, a)
}
