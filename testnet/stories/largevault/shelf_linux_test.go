//go:build slow

package largevault

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/seats"
	"holdfast/vault"
)

// seat is one of the store's nodes.
type seat struct {
	keys   identity.Keyring
	volume string
}

func seatsOf(s site, c ledger.Charter) (all []seat) {
	l := must(seats.Load(s.home(owner).Dir))
	for _, one := range l.Seats[:c.Coded().N] {
		all = append(all, seat{must(identity.ReadKeys(l.NodeDir(one))), filepath.Join(l.NodeDir(one), nodeconfig.VolumeName)})
	}
	return all
}

// shard is what a node records of one.
type shard struct {
	store.Key
	seat   *seat
	device ident.PublicKey
	nonce  [16]byte
	size   int64
}

// shelf takes shards to their seats.
type shelf interface {
	put(ctx context.Context, s shard, descriptor, row []byte)
}

// nodeShelf sends shards as a backup does.
type nodeShelf struct{ session *vault.Session }

func (n nodeShelf) put(ctx context.Context, s shard, descriptor, row []byte) {
	check(n.session.Replica.Holder(s.seat.keys.Cert.Node).Put(ctx, s.nonce, s.Index, descriptor, row))
}

// directShelf writes shard files into the volumes, and flushes none. A node enters them in its index when it starts.
type directShelf struct {
	written [seats.Count][]shard // by index
}

func (d *directShelf) put(_ context.Context, s shard, descriptor, row []byte) {
	path, file := disk.Raw(s.seat.volume).Shard(s.Key), must(disk.EncodeShard(nil, s.Key, descriptor, row))
	if err := os.WriteFile(path, file, 0o600); errors.Is(err, fs.ErrNotExist) {
		write(path, file)
	} else {
		check(err)
	}
	d.written[s.Index] = append(d.written[s.Index], s)
}

// enterInBooks gives the stopped nodes the records that they would have made.
func (d *directShelf) enterInBooks(now func() time.Time) {
	const batch = 512
	for _, all := range d.written {
		b := must(book.Open(filepath.Join(all[0].seat.volume, volume.BookName), book.Hold, now))
		for some := range slices.Chunk(all, batch) {
			var segments []ident.CID
			for _, s := range some {
				check(b.Arrived(s.Key, s.device, s.nonce, s.size, nil))
				segments = append(segments, s.Segment)
			}
			check(b.MarkCertified(some[0].Vault, segments), b.Flush())
		}
		check(b.Close())
	}
}
