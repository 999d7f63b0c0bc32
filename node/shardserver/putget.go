package shardserver

import (
	"context"
	"errors"
	"fmt"
	"io"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/metrics"
	"holdfast/node/policy"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/diskshare"
)

var (
	_ shardrpc.Session     = (*session)(nil)
	_ shardrpc.BareSession = (*session)(nil)
)

func (s *session) key(r shardrpc.Ref) store.Key {
	return store.Key{Vault: s.vault, Segment: r.Segment, Index: r.Index}
}

// Put implements shardrpc.Session.
func (s *session) Put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor []byte, row io.Reader) error {
	return s.put(ctx, nonce, index, descriptor, func() (io.Reader, func(), error) { return s.receiving(ctx, s.putClass(nonce), row) })
}

// put stores the row that open returns, if the peer may add it.
func (s *session) put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor []byte, open func() (row io.Reader, done func(), err error)) error {
	if err := s.writer(nonce); err != nil {
		return err
	}
	key := s.key(shardrpc.Ref{Segment: ident.SumDagCBOR(descriptor), Index: index})
	d, err := key.Describes(descriptor)
	if err != nil {
		return err
	}
	size := d.RowSize()
	return s.use(ctx, func(p *volume.Stores) error {
		if err := s.writer(nonce); err != nil { // its rights may have been reduced since
			return err
		}
		if err := notErased(p, key); err != nil {
			return err
		}
		if err := s.repairs(ctx, p, key.Segment); err != nil {
			return err
		}
		purpose := s.purposeOfPut(p, nonce, size)
		ctx := diskshare.For(ctx, purpose)
		release, err := s.reserve(ctx, p, key, size, purpose)
		if err != nil {
			return err
		}
		defer release()
		// Only now: a vault that is refused takes no transfer while its members are asked.
		row, done, err := open()
		if err != nil {
			return err
		}
		defer done()
		err = s.shelve(ctx, p, arrival{key: key, nonce: nonce, descriptor: descriptor, size: size, row: row})
		if err != nil || !s.steward() {
			return err
		}
		return p.Book.MarkCertified(s.vault, []ident.CID{key.Segment})
	})
}

// arrival is a row on its way to the shelf.
type arrival struct {
	key        store.Key
	nonce      shardrpc.Nonce
	descriptor []byte
	size       int64
	row        io.Reader
}

// shelve stores a row for which room is reserved, and enters it in the book.
func (s *session) shelve(ctx context.Context, p *volume.Stores, a arrival) error {
	if err := s.keepVault(p); err != nil {
		return err
	}
	if err := p.Book.Arriving(a.key); err != nil {
		return err
	}
	if err := p.Shelf.Put(ctx, a.key, a.descriptor, untilGone{a.row, p.Gone}); err != nil {
		return err
	}
	s.Meters.Stored.Add(float64(a.size))
	err := p.Book.Arrived(a.key, s.device(), a.nonce, a.size, func() error { return recalled(ctx, p, a.key) })
	s.Learner.shown(p, s.charter) // it may have been forgotten while the vault had no shard here
	return err
}

// keepVault saves what is needed to ask the vault's members later.
func (s *session) keepVault(p *volume.Stores) error {
	if err := s.keepCharter(p); err != nil {
		return err
	}
	return p.Book.KeepShown(s.charter) // else a restart leaves the shard to former members
}

// keepCharter takes the vault's place here. A steward shows no grant, so its network does not become the vault's.
func (s *session) keepCharter(p *volume.Stores) error {
	if s.steward() {
		return p.Book.KeepShownCharter(s.vault, s.signed, s.from())
	}
	return p.Book.KeepCharter(s.vault, s.signed, s.from())
}

// from names the network that brings this vault, "" for one that the operator has listed, or
// that the node itself repairs.
func (s *session) from() string {
	if s.local || s.peer == s.Keys.Cert.Node || s.Policy.Listed(s.vault) {
		return ""
	}
	return s.Source(s.peer)
}

// notErased refuses what a release has erased: no entry can name it again, so it would
// lie here for nothing.
func notErased(p *volume.Stores, key store.Key) error {
	_, buried, err := p.Book.Tombstone(key)
	if err == nil && buried {
		err = shardrpc.ErrReleased
	}
	return err
}

// recalled makes sure that a shard which was put is not in the trash.
func recalled(ctx context.Context, p *volume.Stores, key store.Key) error {
	err := p.Shelf.Recall(ctx, key)
	if errors.Is(err, store.ErrPaused) {
		// It may be in the trash of a volume that is away. It is on the shelf all the same.
		_, err = p.Shelf.Stat(ctx, key)
	}
	if errors.Is(err, store.ErrNotFound) {
		return nil // the put has taken it out
	}
	return err
}

// reserve sets a part of the quotas aside. What is put again takes nothing, and is taken
// whatever the operator has said since.
func (s *session) reserve(ctx context.Context, p *volume.Stores, key store.Key, size int64, purpose diskshare.Purpose) (release func(), err error) {
	of := book.Account{Vault: s.vault, Device: s.device()}
	r, known, err := p.Book.Get(key)
	if err != nil {
		return nil, err
	}
	if known && (s.steward() || r.Device == s.peer) {
		return p.Book.Reserve(of, 0, s.grant().Quota, 0)
	}
	return s.reserveNew(ctx, p, size, !known, purpose)
}

// reserveNew sets size bytes of the quotas aside, for a file that is new or for one that is here.
func (s *session) reserveNew(ctx context.Context, p *volume.Stores, size int64, newFile bool, purpose diskshare.Purpose) (release func(), err error) {
	of := book.Account{Vault: s.vault, Device: s.device()}
	most, err := s.Policy.Quota(s.vault)
	if err == nil && newFile {
		err = p.RoomForRecordOf(s.vault, purpose)
	}
	if err != nil {
		return nil, err
	}
	return s.reserveInNetwork(ctx, p, s.write(ctx, size, purpose), func() (func(), error) { return p.Book.Reserve(of, size, s.grant().Quota, most) })
}

// reserveInNetwork adds the verdict of a closed network's list to a reservation in the book.
func (s *session) reserveInNetwork(ctx context.Context, p *volume.Stores, w policy.Write, inBook func() (func(), error)) (release func(), err error) {
	outer, err := s.Policy.ReserveWrite(ctx, p, s.charter, w)
	if err != nil {
		return nil, err
	}
	inner, err := inBook()
	if err != nil {
		outer()
		return nil, err
	}
	return func() { inner(); outer() }, nil
}

// free returns the space that the disks and the operator's limits leave to the session's vault.
func (s *session) free(ctx context.Context, p *volume.Stores) int64 {
	return s.withinQuota(p, p.Shelf.Room(ctx))
}

// withinQuota returns as much of some room as the operator's limits leave to the session's vault.
func (s *session) withinQuota(p *volume.Stores, room int64) int64 {
	switch most, err := s.Policy.Quota(s.vault); {
	case errors.Is(err, shardrpc.ErrForbidden):
		return 0
	case most > 0:
		return min(room, max(most-p.Book.UsedByVault(s.vault).Bytes, 0))
	}
	return room
}

// untilGone ends a stream when the volume that it is for goes away.
type untilGone struct {
	io.Reader
	gone <-chan struct{}
}

func (r untilGone) Read(p []byte) (int, error) {
	select {
	case <-r.gone:
		return 0, store.ErrPaused
	default:
		return r.Reader.Read(p)
	}
}

// Get implements shardrpc.Session.
func (s *session) Get(ctx context.Context, ref shardrpc.Ref) (shardrpc.Payload, error) {
	slow, done, err := s.sending(ctx, s.getClass())
	if err != nil {
		return nil, err
	}
	var shard store.Shard
	err = s.use(ctx, func(p *volume.Stores) (err error) {
		if err := s.readsAll(p); err != nil {
			return err
		}
		shard, err = openShard(ctx, p, s.key(ref))
		return err
	})
	if err == nil {
		return payload{shard, s.Meters, slow, done}, nil
	}
	done()
	if shard != nil {
		err = errors.Join(err, shard.Close())
	}
	return nil, err
}

// payload counts what is served, and keeps it within the limits.
type payload struct {
	store.Shard
	meters *metrics.Meters
	slow   func(w io.Writer) io.Writer
	done   func() // of the transfer
}

// Close implements shardrpc.Payload.
func (p payload) Close() error {
	p.done()
	return p.Shard.Close()
}

// Size implements shardrpc.Payload.
func (p payload) Size() int64 { return p.Info().Size }

// WriteTo implements shardrpc.Payload.
func (p payload) WriteTo(w io.Writer) (int64, error) {
	n, err := p.Shard.WriteTo(p.slow(w))
	p.meters.Served.Add(float64(n))
	return n, err
}

// Slice implements shardrpc.Session.
func (s *session) Slice(ctx context.Context, ref shardrpc.Ref, w io.Writer, off, n int64) error {
	if !shardrpc.TakesDamaged(ctx) && s.steward() && n <= store.GroupSize && s.allow(1, 0) == nil {
		return s.small(ctx, ref, w, off, n)
	}
	shard, err := s.Get(ctx, ref)
	if err != nil {
		return err
	}
	defer shard.Close()
	p := shard.(payload)
	if shardrpc.TakesDamaged(ctx) {
		err = whole(p.slow(w), func(w io.Writer) error { return p.Slice(w, off, n) })
	} else {
		err = p.Slice(p.slow(w), off, n)
	}
	if err == nil {
		s.Meters.Served.Add(float64(n))
	}
	return err
}

// Bare implements shardrpc.BareSession.
func (s *session) Bare(ctx context.Context, ref shardrpc.Ref, w io.Writer, off, n int64) error {
	shard, err := s.Get(ctx, ref)
	if err != nil {
		return err
	}
	defer shard.Close()
	p := shard.(payload)
	bare, can := p.Shard.(store.BareShard)
	if !can {
		return errors.ErrUnsupported
	}
	if err = bare.Bare(p.slow(w), off, n); err == nil {
		s.Meters.Served.Add(float64(n))
	}
	return err
}

// Has implements shardrpc.Session.
func (s *session) Has(ctx context.Context, refs []shardrpc.Ref) ([]bool, error) {
	out := make([]bool, len(refs))
	err := s.look(ctx, func(p *volume.Stores) error {
		for i, r := range refs {
			_, err := p.Shelf.Stat(ctx, s.key(r))
			if err != nil && !volume.IsAbsent(err) {
				return err
			}
			out[i] = err == nil
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// Info implements shardrpc.Session. What others use is not for a device that may
// only add.
func (s *session) Info(ctx context.Context, devices ...ident.PublicKey) (info shardrpc.Info, err error) {
	for _, d := range devices {
		if d != s.peer && s.grant().Rights == ledger.Append {
			return info, fmt.Errorf("%w: the device may not ask about others", shardrpc.ErrForbidden)
		}
	}
	err = s.use(ctx, func(p *volume.Stores) error {
		u, err := p.Shelf.Usage(ctx)
		left := s.Policy.Remaining(ctx, p, s.charter)
		free, allowed := max(0, min(s.free(ctx, p), left.Quota)), left.NewData
		if s.steward() {
			allowed = left.Repair
		}
		info = shardrpc.Info{
			Capacity: u.Capacity, Free: min(free, allowed), Kept: max(0, free-allowed), Quota: s.grant().Quota,
			Used: p.Book.Used(s.vault, s.device()).Bytes, Network: s.Keys.Cert.Network, Clock: s.Now(),
			Until: s.Policy.Until(s.vault), Eviction: s.Policy.Eviction(s.vault), Failing: s.Volume.Fault() != nil,
		}
		if s.mayFree() {
			info.Freeing = max(0, min(free, left.Freeing)-info.Free)
		}
		for _, d := range devices {
			info.Charged = append(info.Charged, p.Book.Used(s.vault, d).Bytes)
		}
		return err
	})
	return info, err
}
