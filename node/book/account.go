package book

import (
	"encoding/binary"
	"fmt"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// Account is one device's share of the volume, in one vault. The zero device stands
// for whoever put what the book had to find again.
type Account struct {
	Vault  ident.CID
	Device ident.PublicKey
}

// Usage counts payload bytes and shards.
type Usage struct{ Bytes, Shards int64 }

func (u Usage) plus(o Usage) Usage { return Usage{u.Bytes + o.Bytes, u.Shards + o.Shards} }

// A shard takes a block of the disk, however few bytes of it a quota counts.
//
// SPEC: A quota allows 4,096 shards, and one more for each 4 KiB of it
const (
	freeShards = 4096
	shardBlock = 4 << 10
)

// tooMany reports whether a quota has no room for another shard; 0 is no quota.
func (u Usage) tooMany(quota int64) bool { return quota > 0 && u.Shards >= freeShards+quota/shardBlock }

// accounts says what is there, and what is on its way in. Whoever uses it holds the
// book's lock.
type accounts struct {
	devices map[Account]Usage // in a book, only those opened since the last flush began: see openAccount
	vaults  map[ident.CID]Usage
	coming  map[Account]int64 // bytes of puts that have begun
	arrive  map[ident.CID]int64

	logs      map[Account]Usage   // not part of devices, which are written
	vaultLogs map[ident.CID]Usage // part of vaults
}

func newAccounts() accounts {
	return accounts{map[Account]Usage{}, map[ident.CID]Usage{}, map[Account]int64{}, map[ident.CID]int64{}, map[Account]Usage{}, map[ident.CID]Usage{}}
}

// openAccount brings a device's account into memory until the next flush. They are not all kept
// there, because the owner of an invented vault can have a device for each shard. The caller holds the lock.
func (b *Book) openAccount(of Account) error {
	u, err := b.usage(of)
	if err == nil {
		b.devices[of] = u
		b.Changes.Report() // every change of a record opens an account
	}
	return err
}

// usage returns a device's account, for a caller that holds the lock.
func (b *Book) usage(of Account) (u Usage, err error) {
	for _, m := range []map[Account]Usage{b.devices, b.writingAccounts} {
		if u, ok := m[of]; ok {
			return u, nil
		}
	}
	k, _ := encodeAccount(of, u)
	err = b.db.View(func(tx *bbolt.Tx) (err error) {
		if v := tx.Bucket(bucketAccounts).Get(k); v != nil {
			_, u, err = decodeAccount(k, v)
		}
		return err
	})
	if err != nil {
		return Usage{}, fmt.Errorf("read shard records: %w", err)
	}
	return u, nil
}

// add books a shard, or with -1 takes it out.
func (a accounts) add(key store.Key, r Record, sign int64) {
	a.credit(Account{key.Vault, r.Device}, Usage{sign * r.Size, sign})
}

func (a accounts) credit(of Account, u Usage) {
	a.devices[of] = a.devices[of].plus(u) // an empty one stays, since the disk may still say more
	addTo(a.vaults, of.Vault, u)
}

func addTo[K comparable](m map[K]Usage, k K, u Usage) {
	if u = m[k].plus(u); u == (Usage{}) {
		delete(m, k)
		return
	}
	m[k] = u
}

// reserve books size bytes that are on their way in, unless that is above a quota; 0
// is none.
func (a accounts) reserve(of Account, size, deviceQuota, vaultQuota int64) error {
	device := a.devices[of].plus(a.logs[of])
	if have := device.Bytes + a.coming[of]; deviceQuota > 0 && size > deviceQuota-have {
		return fmt.Errorf("%w: %d of %d bytes are used by the device", shardrpc.ErrQuota, have, deviceQuota)
	}
	if have := a.vaults[of.Vault].Bytes + a.arrive[of.Vault]; vaultQuota > 0 && size > vaultQuota-have {
		return fmt.Errorf("%w: %d of %d bytes are used by the vault", shardrpc.ErrQuota, have, vaultQuota)
	}
	if u := device; size > 0 && u.tooMany(deviceQuota) {
		return fmt.Errorf("%w: the device has %d shards, too many for %d bytes", shardrpc.ErrQuota, u.Shards, deviceQuota)
	}
	if u := a.vaults[of.Vault]; size > 0 && u.tooMany(vaultQuota) {
		return fmt.Errorf("%w: the vault has %d shards, too many for %d bytes", shardrpc.ErrQuota, u.Shards, vaultQuota)
	}
	a.coming[of] += size
	a.arrive[of.Vault] += size
	return nil
}

func (a accounts) release(of Account, size int64) {
	if a.coming[of] -= size; a.coming[of] == 0 {
		delete(a.coming, of)
	}
	if a.arrive[of.Vault] -= size; a.arrive[of.Vault] == 0 {
		delete(a.arrive, of.Vault)
	}
}

const accountKeySize = ident.CIDSize + len(ident.PublicKey{})

func encodeAccount(a Account, u Usage) (k, v []byte) {
	k = append(a.Vault.Bytes(), a.Device[:]...)
	v = binary.BigEndian.AppendUint64(nil, uint64(u.Bytes))
	return k, binary.BigEndian.AppendUint64(v, uint64(u.Shards))
}

func decodeAccount(k, v []byte) (a Account, u Usage, err error) {
	if len(k) != accountKeySize || len(v) != 16 {
		return a, u, ErrDamaged
	}
	if a.Vault, err = ident.CIDFromBytes(k[:ident.CIDSize]); err != nil {
		return a, u, ErrDamaged
	}
	a.Device = ident.PublicKey(k[ident.CIDSize:])
	return a, decodeUsage(v), nil
}

func decodeUsage(v []byte) Usage {
	return Usage{int64(binary.BigEndian.Uint64(v)), int64(binary.BigEndian.Uint64(v[8:]))}
}
