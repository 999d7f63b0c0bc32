package member

import (
	"errors"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
)

// A vault that was accepted, and into whose ledger nothing has ever come, gives its place
// back. This member has promised nothing about it, so that it cannot sign anything else
// when it is accepted again; nobody has enrolled a device in it, so that it holds nothing.
// Members ask each other for entries every few minutes: one that was only cut off from the
// others for so long a time is brought in again like one whose volume was lost.

// idleSweeps is how many sweeps in a row, a day apart, have to find nothing. They count only
// while the program runs, whatever the clock says.
const idleSweeps = 30

// SweepVaults looks for vaults with nothing in them, is to be called once a day, and
// forgets those that were so in all of the last sweeps, with their vote keys. Those that
// the caller needs stay, and those of which this node is to become a member. It returns how many it has forgotten.
// It also measures every ledger.
func (s *Store) SweepVaults(needed func(vault ident.CID) bool) (forgotten int, err error) {
	for _, id := range s.All() {
		v, err := s.vault(id)
		if err != nil {
			continue
		}
		v.correctSize()
		if _, waits := s.keys.waiting(id); waits || needed(id) {
			continue
		}
		idle, err := v.idle()
		if err == nil && idle > idleSweeps {
			err = s.forget(v)
			forgotten++
		}
		if err != nil && !errors.Is(err, ErrUnknownVault) {
			return forgotten, err
		}
	}
	return forgotten, nil
}

// idle notes whether a vault is unused, and returns for how many sweeps it has been.
func (v *vault) idle() (sweeps int64, err error) {
	unused, was := false, int64(0)
	err = v.read(func(x index) error {
		unused, was = x.unused(), x.number(aboutIdle)
		return nil
	})
	if unused {
		sweeps = was + 1
	}
	if err != nil || sweeps == was {
		return sweeps, err
	}
	return sweeps, v.write(func(x index) error { return x.putNumber(aboutIdle, sweeps) })
}

// unused reports whether nothing was ever promised, kept or certified here.
func (x index) unused() bool {
	for _, name := range bucketNames() {
		if name == aboutBucket {
			continue
		}
		if k, _ := x.bucket(name).Cursor().First(); k != nil {
			return false
		}
	}
	return x.forgottenKey().IsZero() && x.get(aboutBucket, []byte(aboutFrozen)) == nil
}

// forget gives the place of an unused vault back. The database comes first: files that it
// does not know count for nothing.
func (s *Store) forget(v *vault) error {
	s.accepting.Lock()
	defer s.accepting.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	errUsed := errors.New("the vault is in use")
	err := s.db.Update(func(tx *bolt.Tx) error {
		if err := v.in(tx, nil, func(x index) error {
			if !x.unused() {
				return errUsed
			}
			return nil
		}); err != nil {
			return err
		}
		return tx.DeleteBucket(v.id.Bytes())
	})
	if errors.Is(err, errUsed) {
		return nil
	}
	if err != nil {
		return err
	}
	delete(s.vaults, v.id)
	v.dirs.account.close()
	s.cfg.Log.Info("removed a vault that never stored anything", "vault", v.id)
	return errors.Join(s.dropKeysOf(v.inForce()), linkguard.RemoveAll(v.dirs.root), atomicfile.SyncDir(s.cfg.Dir))
}

// dropKeysOf destroys the vote key that was made for a charter.
func (s *Store) dropKeysOf(ch ledger.Charter) error {
	if m, ok := ch.Member(s.cfg.Operator); ok && m.Node == s.cfg.Node {
		return s.keys.destroy(ch.ID(), m.Vote)
	}
	return nil
}
