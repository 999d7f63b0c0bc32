package offsite

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"

	"holdfast/internal/steps"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
	"holdfast/store"
)

const (
	// sampled is how many shards are verified, and how many ledger files. It finds a loss of 1% 19 times in 20.
	sampled = 300
	// sampledSpares is how many spares of each are verified besides.
	sampledSpares = 30
	// smallCopy is the size up to which the sampled shards are read whole.
	smallCopy = 64 << 20
	// smallShard is the size up to which one request for all of a shard costs less than three for its parts.
	smallShard = 128 << 10
)

// probe is an object that is to be verified.
type probe struct {
	layout.Object
	group int64 // for verify.ShardPart
}

// chooseProbes draws from the objects of a copy of some size. It reorders them.
func chooseProbes(all []layout.Object, bytes int64, depth Depth, random *rand.Rand) (chosen []probe) {
	slices.SortFunc(all, func(a, b layout.Object) int { // so that the seed decides
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), a.ID.Compare(b.ID), cmp.Compare(a.Number, b.Number), compareSpare(a, b))
	})
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	type class struct{ isShard, isSpare bool }
	taken := map[class]int{}
	for _, o := range all {
		isVital := o.Kind == layout.Charter || o.Kind == layout.Succession
		of, most := class{o.Kind == layout.Shard, o.Spare}, sampled
		if o.Spare {
			most = sampledSpares
		}
		if taken[of]++; taken[of] > most && depth != Wholly && !isVital {
			continue
		}
		p := probe{o, random.Int64()}
		if depth == Wholly || bytes <= smallCopy {
			p.group = verify.All
		}
		chosen = append(chosen, p)
	}
	return chosen
}

func compareSpare(a, b layout.Object) int {
	switch {
	case a.Spare == b.Spare:
		return 0
	case a.Spare:
		return 1
	}
	return -1
}

// isIntactShard returns an error only if it says nothing of the shard. A file that the disk cannot read is damaged.
func isIntactShard(ctx context.Context, s remote.Store, key store.Key, v remote.Version, group int64) (ok bool, err error) {
	if v.Size <= smallShard {
		var file []byte
		file, err = remote.Read(ctx, s, v, smallShard)
		ok = verify.Shard(key, file)
	} else {
		ok, err = verify.ShardPart(key, v.Size, func(offset, n int64) (io.ReadCloser, error) { return s.Get(ctx, v, offset, n) }, group)
	}
	if remote.SaysNothing(err) {
		return false, err
	}
	return ok && err == nil, nil
}

// readLedgerFile returns nil for a version that is too long or cannot be read.
func readLedgerFile(ctx context.Context, s remote.Store, kind layout.Kind, v remote.Version) ([]byte, error) {
	return readFile(ctx, s, v, verify.Limit(kind))
}

func readFile(ctx context.Context, s remote.Store, v remote.Version, limit int64) ([]byte, error) {
	content, err := remote.Read(ctx, s, v, min(v.Size, limit))
	if remote.SaysNothing(err) {
		return nil, err
	}
	return content, nil
}

// samples are the objects that one verification reads.
type samples struct {
	probes []probe
	areAll bool // they cover every byte
}

// present yields the objects that the vault needs and the copy has.
func (m *mirror) present(yield func(layout.Object) bool) {
	for o := range m.wanted.all() {
		if m.inv.hasKept(o) && !yield(o) {
			return
		}
	}
}

func (m *mirror) draw(depth Depth) *samples {
	all, bytes := make([]layout.Object, 0, m.wanted.count()), int64(0)
	for o := range m.present {
		all, bytes = append(all, o), bytes+m.inv.get(o).Kept.Size
	}
	probes := chooseProbes(all, bytes, depth, m.random)
	areWhole := depth == Wholly || bytes <= smallCopy
	areAll := areWhole && len(probes) == len(all)
	for _, o := range m.doubted {
		if !slices.ContainsFunc(probes, func(p probe) bool { return p.Object == o }) {
			probes = append(probes, probe{o, verify.All})
		}
	}
	m.doubted = nil
	return &samples{probes, areAll}
}

// sample verifies objects, and reads their locks back.
func (m *mirror) sample(ctx context.Context, s *samples) error {
	unlocked := m.record.Harm.Unlocked
	step := steps.Begin(ctx, "verify", "object", int64(len(s.probes)))
	defer step.End()
	err := forAll(ctx, s.probes, func(ctx context.Context, p probe) error {
		defer step.Add(1)
		return m.sampleOne(ctx, p)
	})
	if m.record.Harm.Unlocked > unlocked { // others are likely to be short too, so all are renewed
		m.inv.changeAll(func(_ layout.Object, it *item) {
			if now := m.now(); it.isKept() && it.Locked.After(now) {
				it.Locked = now
			}
		})
	}
	m.tally.OnlySampled, m.hasReadAll = !s.areAll, s.areAll
	return err
}

func (m *mirror) sampleOne(ctx context.Context, p probe) error {
	it := m.inv.get(p.Object)
	if it == nil || it.Kept == nil { // it was given up after the draw
		return nil
	}
	v := it.Kept.named(m.name(p.Object))
	intact, err := m.isIntact(ctx, p, v)
	locked := it.Locked
	if err == nil && intact && m.record.Locked {
		locked, err = m.store.LockedUntil(ctx, v)
	}
	if err != nil && !errors.Is(err, remote.ErrNotFound) {
		return err
	}
	if !intact && m.isUnplugged() {
		return errUnplugged
	}
	return m.changeItem(p.Object, func(it *item) {
		switch m.tally.Sampled++; {
		case !intact || err != nil:
			m.noteLoss(p.Object, it, &m.record.Harm.Damaged)
			it.reject()
		case locked.Before(it.Locked) && it.Locked.After(m.now()):
			m.record.Harm.Unlocked++
		}
	})
}

// isUnplugged tells a disk that was pulled out during a read from a damaged one.
func (m *mirror) isUnplugged() bool {
	return m.record.Address.IsFolder() && markerOf(m.store) != m.record.ID
}

func (m *mirror) isIntact(ctx context.Context, p probe, v remote.Version) (bool, error) {
	if p.IsParity() {
		return isIntactParity(ctx, m.store, v)
	}
	if p.Kind == layout.Shard {
		return isIntactShard(ctx, m.store, p.Key(m.inv.vault), v, p.group)
	}
	content, err := readLedgerFile(ctx, m.store, p.Kind, v)
	return err == nil && m.source.Fits(p.Original(), content), err
}
