package book

import (
	"errors"
	"fmt"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
)

// This file holds the rule of how the places for vaults are shared, where everybody may
// bring one:
//
// SPEC: An eighth is reserved for listed vaults. A subnet may add one while it has no more than remain.
//
// So one network alone gets half of them, and two get a third each.
//
// A place for shards is free again when the last shard has gone; one for a ledger when
// nothing has come into it for a month, see member.SweepVaults.

// listedPart is the part of the places that is for listed vaults.
const listedPart = 8

// slots are those for vaults, of which some are taken.
type slots struct{ most, taken, own int }

// room judges whether a network may bring one vault more; "" is the operator's word.
func (p slots) room(from string) error {
	if p.taken >= p.most {
		return fmt.Errorf("%d vaults are here", p.taken)
	}
	if left := p.most - p.most/listedPart - p.taken; from != "" && (left <= 0 || p.own > left) {
		return fmt.Errorf("%d vaults are here, %d of them from network %s; the operator can list yours: holdfast node allow", p.taken, p.own, from)
	}
	return nil
}

// brought counts the vaults from a network, of those that count.
func brought(tx *bbolt.Tx, from string, counts func(vault []byte) bool) (n int) {
	c := tx.Bucket(bucketSources).Cursor()
	for vault, source := c.First(); vault != nil; vault, source = c.Next() {
		if string(source) == from && counts(vault) {
			n++
		}
	}
	return n
}

// noteSource remembers who brought a vault first.
func noteSource(tx *bbolt.Tx, vault ident.CID, from string) error {
	sources := tx.Bucket(bucketSources)
	if from == "" || sources.Get(vault.Bytes()) != nil {
		return nil
	}
	return sources.Put(vault.Bytes(), []byte(from))
}

// noUser stands for the network of a vault's first device until one has come.
const noUser = "none"

// noteBringer is noteSource for a peer that has shown no grant. Charters are public, so he may have
// nothing to do with the vault: he pays for its place, and only SetUser says whose it is.
func noteBringer(tx *bbolt.Tx, vault ident.CID, from string) error {
	key := vault.Bytes()
	if from == "" || tx.Bucket(bucketSources).Get(key) != nil || tx.Bucket(bucketCharters).Get(key) != nil {
		return nil
	}
	return errors.Join(noteSource(tx, vault, from), tx.Bucket(bucketUsers).Put(key, []byte(noUser)))
}

// SetSource remembers from which network a vault came whose ledger is kept, unless it was here before.
func (b *Book) SetSource(vault ident.CID, from string) error {
	return b.db.Update(func(tx *bbolt.Tx) error { return noteBringer(tx, vault, from) })
}

// SetUser remembers the network of the first device of a vault that came without a grant. From is
// called only for that one.
//
// SPEC: A vault that came without a grant belongs to the subnet of the first device that shows one
func (b *Book) SetUser(vault ident.CID, from func() string) error {
	first := false
	isFirst := func(tx *bbolt.Tx) error {
		first = string(tx.Bucket(bucketUsers).Get(vault.Bytes())) == noUser
		return nil
	}
	if err := b.db.View(isFirst); err != nil || !first {
		return err
	}
	network := from()
	return b.db.Update(func(tx *bbolt.Tx) error {
		if err := isFirst(tx); err != nil || !first {
			return err
		}
		return tx.Bucket(bucketUsers).Put(vault.Bytes(), []byte(network))
	})
}

// RoomForLedger judges whether a network may bring the ledger of one vault more.
// Kept lists the vaults whose ledgers are here, of at most limit.
func (b *Book) RoomForLedger(from string, kept []ident.CID, limit int) error {
	here := map[string]bool{}
	for _, v := range kept {
		here[string(v.Bytes())] = true
	}
	at := slots{most: limit, taken: len(here)}
	err := b.db.View(func(tx *bbolt.Tx) error {
		at.own = brought(tx, from, func(vault []byte) bool { return here[string(vault)] })
		return nil
	})
	if err != nil {
		return err
	}
	return at.room(from)
}

// DropSources forgets who brought vaults of which nothing is here any more.
func (b *Book) DropSources(hasLedger func(vault ident.CID) bool) error {
	return b.db.Update(func(tx *bbolt.Tx) error {
		sources, charters := tx.Bucket(bucketSources), tx.Bucket(bucketCharters)
		var gone [][]byte
		err := sources.ForEach(func(k, _ []byte) error {
			vault, err := ident.CIDFromBytes(k)
			if err != nil {
				return err
			}
			if !hasLedger(vault) && charters.Get(k) == nil {
				gone = append(gone, vault.Bytes())
			}
			return nil
		})
		for _, k := range gone {
			if err == nil {
				err = errors.Join(sources.Delete(k), tx.Bucket(bucketUsers).Delete(k))
			}
		}
		return err
	})
}

// BySource groups vaults by the network of their first device, or else the one that brought them. A
// vault without one is its own group.
func (b *Book) BySource(vaults []ident.CID) (map[string][]ident.CID, error) {
	groups := map[string][]ident.CID{}
	err := b.db.View(func(tx *bbolt.Tx) error {
		for _, v := range vaults {
			from := groupOf(tx, v)
			groups[from] = append(groups[from], v)
		}
		return nil
	})
	return groups, err
}

func groupOf(tx *bbolt.Tx, v ident.CID) string {
	from := string(tx.Bucket(bucketSources).Get(v.Bytes()))
	if user := string(tx.Bucket(bucketUsers).Get(v.Bytes())); user != "" && user != noUser {
		from = user
	}
	if from == "" {
		from = v.String()
	}
	return from
}

// PaidBy returns those of some vaults that belong to a group of BySource, or that its network has brought:
// handing a vault on to another network frees nothing.
func (b *Book) PaidBy(from string, vaults []ident.CID) (paid []ident.CID, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		sources, users := tx.Bucket(bucketSources), tx.Bucket(bucketUsers)
		for _, v := range vaults {
			source := sources.Get(v.Bytes())
			if string(source) == from || string(users.Get(v.Bytes())) == from || source == nil && v.String() == from {
				paid = append(paid, v)
			}
		}
		return nil
	})
	return paid, err
}
