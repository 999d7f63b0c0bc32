package member

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule of who gets a vote key, and which keys go when there are many.
//
// The key for the successor of a charter in force is always made: there is one for
// each charter. Of the keys that others ask for, MaxPendingKeys wait. When they are so
// many, the newest goes of the network that has asked for most; that network itself gets
// no more.

// MaxPendingKeys is how many keys wait that strangers have asked for.
const MaxPendingKeys = 1024

// loneKeyGrace is how long a subnet's only key is safe from eviction, so that a charter can name it.
const loneKeyGrace = 48 * time.Hour

// lossesSource is the network to which the keys of losses with any other nonce count.
const lossesSource = "losses"

// ask returns the key that waits for a vault under a nonce, or makes this one. It is on
// the disk, and waits from now on: a charter may name it as long as the word for it is good.
func (r *keyring) ask(k voteKey) (ident.PrivateKey, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known, ok := r.match(k); ok {
		return known.key, r.renew(known, k)
	}
	if k.from != "" {
		if err := r.makeRoom(k.from, k.made); err != nil {
			return ident.PrivateKey{}, err
		}
	}
	var err error
	if k.key, err = ident.GenerateKey(rand.Reader); err == nil {
		err = r.create(k)
	}
	if err != nil {
		return ident.PrivateKey{}, fmt.Errorf("make vote key: %w", err)
	}
	k.pending = true
	r.all[k.key.Public()] = k
	return k.key, nil
}

// match returns the newest pending key that answers a request. The caller holds the lock.
//
// Nonces are public, and a network can have its own keys evicted at any time. So it never gets to
// choose the key of another network by asking first.
//
// SPEC: A key that counts toward one subnet is not given to another.
func (r *keyring) match(asked voteKey) (newest voteKey, ok bool) {
	for public, k := range r.all {
		foreign := k.from != "" && asked.from != "" && k.from != asked.from
		if !k.pending || k.vault != asked.vault || k.nonce != asked.nonce || foreign {
			continue
		}
		if !ok || cmp.Or(k.made.Compare(newest.made), public.Compare(newest.key.Public())) > 0 {
			newest, ok = k, true
		}
	}
	return newest, ok
}

// renew restarts the waiting time of a key that is asked for again, and takes it out of the limit if
// the request does not count toward it. The caller holds the lock.
func (r *keyring) renew(k, asked voteKey) error {
	aged, exempt := asked.made.Sub(k.made) > PendingKey, asked.from == "" && k.from != ""
	if !aged && !exempt {
		return nil
	}
	if aged {
		k.made = asked.made
	}
	if exempt {
		k.from = ""
	}
	return r.update(k)
}

// exempt takes a key out of the limit if it was made for the succession that names it.
func (r *keyring) exempt(next ledger.Charter, public ident.PublicKey) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	k, ok := r.all[public]
	if !ok || !k.serves(next) || k.nonce != ledger.KeyNonce(next.Prev) {
		return nil
	}
	return r.renew(k, voteKey{made: k.made})
}

// checkOtherNonce decides whether a stranger gets a key for a nonce that is not that of the charter in
// force. Whoever has the owner's key knows the nonces of his future charters. He could have such a key
// evicted, and name it in a successor while this node is not asked. A former member counts too, since
// it can return without waiting. One that has lost its votes has none to lose, and may be far behind.
//
// SPEC: A present or former member refuses other nonces for that vault (21), unless it has lost its votes.
func (v *vault) checkOtherNonce() error {
	named := slices.ContainsFunc(v.chartersSince(v.id), func(ch ledger.Charter) bool {
		m, ok := ch.Member(v.store.cfg.Operator)
		return ok && m.Node == v.store.cfg.Node
	})
	if _, lost := v.store.VotesLost(v.id); !named || lost {
		return nil
	}
	return fmt.Errorf("vault %s: %w: this node gives vote keys only for the successor of rule set %d", v.id, ledger.ErrBehind, v.inForce().Number)
}

// PendingKeys returns how many keys wait that strangers have asked for.
func (s *Store) PendingKeys() (n int) {
	s.keys.mu.Lock()
	defer s.keys.mu.Unlock()
	for _, k := range s.keys.all {
		if k.pending && k.from != "" {
			n++
		}
	}
	return n
}

// makeRoom makes room for a key that is asked for from a network. The caller holds the
// lock.
func (r *keyring) makeRoom(from string, now time.Time) error {
	waiting := map[string][]voteKey{}
	total := 0
	for _, k := range r.all {
		if k.pending && k.from != "" {
			waiting[k.from] = append(waiting[k.from], k)
			total++
		}
	}
	if total < MaxPendingKeys {
		return nil
	}
	most := slices.MaxFunc(slices.Sorted(maps.Keys(waiting)), func(a, b string) int { return cmp.Compare(len(waiting[a]), len(waiting[b])) })
	// SPEC: If none has two, the oldest goes once it is two days old.
	if len(waiting[from]) == 0 && len(waiting[most]) == 1 {
		oldest := slices.MinFunc(slices.Collect(maps.Values(waiting)), func(a, b []voteKey) int { return a[0].made.Compare(b[0].made) })[0]
		if now.Sub(oldest.made) > loneKeyGrace {
			return r.remove(oldest.key.Public())
		}
	}
	if len(waiting[from])+1 >= len(waiting[most]) {
		return fmt.Errorf("%w: %d vote keys are pending, %d of them requested from the same network", ErrFull, total, len(waiting[from]))
	}
	newest := slices.MaxFunc(waiting[most], func(a, b voteKey) int { return a.made.Compare(b.made) })
	return r.remove(newest.key.Public())
}

// keysOfAccepted is how many keys leave the limit when a vault is accepted. The limit on vaults bounds them.
const keysOfAccepted = 4

// belong notes that the ledger of a vault is here now: no stranger's key takes the place of the
// newest that each of the last few networks has asked for it. The others still count toward the limit.
func (r *keyring) belong(vault ident.CID) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	newest := map[string]voteKey{}
	for _, k := range r.all {
		if k.pending && k.vault == vault && k.from != "" && !k.made.Before(newest[k.from].made) {
			newest[k.from] = k
		}
	}
	keys := slices.SortedFunc(maps.Values(newest), func(a, b voteKey) int { return b.made.Compare(a.made) })
	for _, k := range keys[:min(len(keys), keysOfAccepted)] {
		k.from = ""
		if err := r.update(k); err != nil {
			return err
		}
	}
	return nil
}

// expireKeys destroys keys that no charter has named in time.
func (s *Store) expireKeys(now time.Time) error {
	for _, k := range s.keys.overdue(now) {
		if s.awaitsSuccessor(k) {
			continue
		}
		if err := s.keys.expire(k.key.Public(), now); err != nil {
			return err
		}
	}
	return nil
}

// awaitsSuccessor reports whether k is the key for the successor of a charter in force. That
// successor may be certified already, without this member, and then comes into force however late.
func (s *Store) awaitsSuccessor(k voteKey) bool {
	v, err := s.vault(k.vault)
	return err == nil && k.nonce == ledger.KeyNonce(v.inForce().CID())
}

// overdue returns the pending keys whose time is over.
func (r *keyring) overdue(now time.Time) (keys []voteKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, k := range r.all {
		if k.pending && k.expired(now) {
			keys = append(keys, k)
		}
	}
	return keys
}

// expire destroys a key if it is still overdue.
func (r *keyring) expire(public ident.PublicKey, now time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if k := r.all[public]; k.pending && k.expired(now) {
		return r.remove(public)
	}
	return nil
}

// leftBehind destroys the keys that were asked for after earlier charters of a vault, and
// that the one in force does not name: only a successor of those could have.
func (r *keyring) leftBehind(chain ledger.Chain) error {
	earlier, named := map[[16]byte]bool{}, map[ident.PublicKey]bool{}
	for _, ch := range chain.Since(chain.ID()) {
		earlier[ledger.KeyNonce(ch.CID())] = ch.CID() != chain.Current().CID()
		for _, m := range ch.Members {
			named[m.Vote] = true
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for public, k := range r.all {
		if k.pending && k.vault == chain.ID() && earlier[k.nonce] && !named[public] {
			if err := r.remove(public); err != nil {
				return err
			}
		}
	}
	return nil
}

// SweepKeys destroys the vote keys that nothing can need any more: those that no charter
// has named in time, and those for successors of charters that are not in force any more.
// It does nothing while the clock is in doubt.
func (s *Store) SweepKeys() error {
	if s.cfg.Doubt() != nil {
		return nil
	}
	for _, id := range s.All() {
		if v, err := s.vault(id); err == nil {
			if err := s.keys.leftBehind(v.chain()); err != nil {
				return err
			}
		}
	}
	return s.expireKeys(s.cfg.Now())
}
