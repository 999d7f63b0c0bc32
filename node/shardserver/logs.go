package shardserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/node/book"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store/disk"
	"holdfast/store/diskshare"
	"holdfast/store/logs"
	"holdfast/store/logstore"
)

var _ shardrpc.LogSession = (*session)(nil)

// commitRoom is what appends leave of every quota, so that the commit which covers them still fits.
const commitRoom = 2 << 20

// readsLogs is use for a device that may read. No node reads another's logs.
func (s *session) readsLogs(ctx context.Context, f func(p *volume.Stores) error) error {
	return s.use(ctx, func(p *volume.Stores) error {
		if s.steward() || !s.grant().Rights.CanRead() {
			return fmt.Errorf("%w: only devices that may read have access to logs", shardrpc.ErrForbidden)
		}
		return f(p)
	})
}

// listsLogs is readsLogs, and also lets a member see which copies are here.
func (s *session) listsLogs(ctx context.Context, f func(p *volume.Stores) error) error {
	if !s.steward() {
		return s.readsLogs(ctx, f)
	}
	return s.use(ctx, func(p *volume.Stores) error {
		if _, member := s.inForce(p).MemberByNode(s.peer); !member {
			return fmt.Errorf("%w: of the nodes, only members may list logs", shardrpc.ErrForbidden)
		}
		return f(p)
	})
}

// writesLogs is use for a device that may write buckets.
func (s *session) writesLogs(ctx context.Context, f func(p *volume.Stores) error) error {
	return s.readsLogs(ctx, func(p *volume.Stores) error {
		if !s.grant().Rights.CanWriteBuckets() {
			return fmt.Errorf("%w: the device may not write buckets", shardrpc.ErrForbidden)
		}
		return f(p)
	})
}

// AppendLog implements shardrpc.LogSession. The bytes arrive before the lane is locked, so a slow sender delays no fence.
func (s *session) AppendLog(ctx context.Context, n logs.Name, offset, size int64, r io.Reader) error {
	// SPEC: Only the lane's own device appends
	if n.Lane != s.peer {
		return fmt.Errorf("%w: the lane is another device's", shardrpc.ErrForbidden)
	}
	return s.writesLogs(ctx, func(p *volume.Stores) error {
		buffer := appendBuffers.Get().(*[]byte)
		defer appendBuffers.Put(buffer)
		data, err := s.receive(ctx, buffer, size, untilGone{r, p.Gone})
		if err != nil {
			return err
		}
		a := logstore.Appending{Log: n, Offset: offset, Bytes: data}
		if offset == 0 {
			a.Gap = disk.LargeHeaderSize(s.charter.Coded())
		}
		err = p.Logs.Extend(ctx, s.vault, a, func(more logstore.Load) error { return s.admitAppend(ctx, p, more) })
		if err == nil {
			s.Meters.Appended.Add(float64(size))
		}
		return err
	})
}

var appendBuffers = sync.Pool{New: func() any { return new([]byte) }}

// receive reads size bytes into a buffer, which grows only as they arrive.
func (s *session) receive(ctx context.Context, buffer *[]byte, size int64, r io.Reader) ([]byte, error) {
	r, done, err := s.receiving(ctx, traffic.ClassPut, r)
	if err != nil {
		return nil, err
	}
	defer done()
	data := (*buffer)[:0]
	for have := int64(0); have < size; have = int64(len(data)) {
		want := min(size, max(256<<10, 4*have))
		data = slices.Grow(data, int(want-have))[:want]
		*buffer = data
		if _, err := io.ReadFull(r, data[have:]); err != nil {
			return nil, err
		}
	}
	return data, nil
}

// admitAppend applies the operator's word, the quotas and the capacity to bytes that are new.
//
// SPEC: An append must leave room to close all unclosed logs, and 2 MiB for the commit.
func (s *session) admitAppend(ctx context.Context, p *volume.Stores, more logstore.Load) error {
	isRemoved := more.Files > 0 && !s.stillAdmitted(p)
	isWelcome := s.admitted && !isRemoved && !s.Policy.Evicted(s.vault)
	if !isWelcome || !s.Policy.TakesShards() {
		return logs.ErrLeaving
	}
	own, all := p.Logs.Unclosed(s.vault)
	if err := p.RoomForAppend(ctx, more, all+more.Bytes+commitRoom); err != nil {
		return err
	}
	needed := own + 2*more.Bytes
	if !logs.IsFreeing(ctx) { // else the commit's room would use up what a small node grants for deletions
		needed += commitRoom
	}
	release, err := s.reserveNew(ctx, p, needed, more.Files > 0, diskshare.Append)
	if err != nil {
		return err
	}
	defer release()
	if more.Files == 0 {
		return nil
	}
	return s.keepVault(p)
}

// roomForAppends returns how many bytes admitAppend would take, and how many more if they free space.
// It reserves nothing, so it makes no put fail.
func (s *session) roomForAppends(ctx context.Context, p *volume.Stores) (room, forFreeing int64) {
	own, all := p.Logs.Unclosed(s.vault)
	left := s.Policy.Remaining(ctx, p, s.charter)
	free := s.withinQuota(p, left.Quota)
	if quota := s.grant().Quota; quota > 0 {
		free = min(free, quota-p.Book.Used(s.vault, s.peer).Bytes)
	}
	most := min((free-own-commitRoom)/2, p.RoomForAppends(ctx, all+commitRoom))
	room = max(0, min(most, (left.NewData-own-commitRoom)/2))
	return room, max(0, min(most, (left.Freeing-own)/2)-room)
}

// stillAdmitted looks for later charters than the session began with: a writer's streams never rest.
func (s *session) stillAdmitted(p *volume.Stores) bool {
	return s.newestProved(p, &provedCharter{charter: s.charter}).Admits(s.Keys.Cert.Operator)
}

// enrolled reports whether this node knows a lane as that of a device.
func (s *session) enrolled(p *volume.Stores, lane ident.PublicKey) bool {
	_, listed := p.Book.Grant(s.vault, lane)
	_, inLedger := p.Member.Grant(s.vault, lane)
	return lane == s.device() || listed || inLedger || p.Member.Revoked(s.vault, lane) || p.Book.Revoked(s.vault, lane)
}

// FenceLogs implements shardrpc.LogSession. A node that is full or leaving fences too: a restart needs that.
func (s *session) FenceLogs(ctx context.Context, lane ident.PublicKey, epoch uint64, order ident.Signed) error {
	return s.writesLogs(ctx, func(p *volume.Stores) error {
		f := logstore.Fence{Lane: lane, Epoch: epoch, Enrolled: s.enrolled(p, lane)}
		if lane != s.peer {
			// SPEC: Another lane needs the owner's order that names the asking device
			o, err := logs.VerifyOrder(order, s.charter.Owner, s.vault)
			if err != nil || o.Device != s.peer {
				return fmt.Errorf("%w: fencing another lane needs the owner's order for this device", shardrpc.ErrForbidden)
			}
			f.Generation = o.Generation
		}
		release, err := s.reserveForFence(p)
		if err != nil {
			return err
		}
		defer release()
		if err := s.keepVault(p); err != nil {
			return err
		}
		return p.Logs.Fence(s.vault, f)
	})
}

// reserveForFence keeps out only vaults that the operator does not take at all, and of which nothing is here.
func (s *session) reserveForFence(p *volume.Stores) (release func(), err error) {
	if _, notMember := p.Member.Chain(s.vault); notMember != nil && !p.Book.HasShards(s.vault) {
		if _, err := s.Policy.Quota(s.vault); errors.Is(err, shardrpc.ErrForbidden) {
			return nil, err
		}
		if err := errors.Join(s.Policy.CheckKept(p, s.charter), p.RoomForRecord(s.vault)); err != nil {
			return nil, err
		}
	}
	return p.Book.Reserve(book.Account{Vault: s.vault}, 1, 0, 0) // see Book.DropCharters
}

// ListLogs implements shardrpc.LogSession.
func (s *session) ListLogs(ctx context.Context, q logs.Query) (l logs.Listing, err error) {
	err = s.listsLogs(ctx, func(p *volume.Stores) error {
		_ = p.CoverLogs(ctx, s.vault, p.Certified) // the background tries again, and reports
		q.Writer = q.Writer && q.From.Lane == s.peer && !s.steward()
		if l = p.Logs.List(s.vault, q); q.Writer {
			l.Room, l.ForFreeing = s.roomForAppends(ctx, p)
			l.Failing = s.Volume.Fault() != nil
		}
		return nil
	})
	return l, err
}

// ReadLog implements shardrpc.LogSession.
func (s *session) ReadLog(ctx context.Context, n logs.Name, w io.Writer, offset, size int64) error {
	slow, done, err := s.sending(ctx, traffic.ClassGet)
	if err != nil {
		return err
	}
	defer done()
	var log *logstore.Reader
	err = s.readsLogs(ctx, func(p *volume.Stores) error {
		r, err := p.Logs.Open(ctx, s.vault, n)
		if err == nil {
			log = &r
		}
		return err
	})
	if log != nil {
		defer log.Close()
	}
	if err == nil {
		err = log.Copy(slow(w), offset, size)
	}
	if err == nil {
		s.Meters.Served.Add(float64(size))
	}
	return err
}
