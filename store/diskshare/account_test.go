package diskshare

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	_ "holdfast/internal/dev/seeded"
	"holdfast/internal/system/diskspace"
	"holdfast/store"
	"holdfast/store/seats"
)

const mib = 1 << 20

// model is one file system whose seats all get the same appends.
type model struct {
	diskspace.Disk
	shares           []*Share
	unclosed, closed []int64 // the bytes in the files of each seat's logs
	shed             bool
}

func newModel(dir string, size int64, count int) *model {
	m := &model{Disk: diskspace.Disk{Size: size, Free: size}, unclosed: make([]int64, count), closed: make([]int64, count)}
	accounts := &Accounts{Measure: func(string) diskspace.Disk { return m.Disk }}
	for i := range count {
		m.shares = append(m.shares, accounts.Join(dir, &Logs{
			Unclosed: func() int64 { return m.unclosed[i] },
			Shed:     func(context.Context) { m.Free, m.closed[i], m.shed = m.Free+m.closed[i], 0, true },
		}))
	}
	return m
}

func (m *model) put(ctx context.Context, seat int, size int64) error {
	release, err := m.shares[seat].Claim(ctx, size)
	if err == nil {
		m.Free -= size
		release()
	}
	return err
}

func (m *model) append(size int64) {
	for i := range m.unclosed {
		m.unclosed[i], m.Free = m.unclosed[i]+size, m.Free-size
	}
}

// commit closes all logs, in pieces of 16 MiB, and then covers them.
func (m *model) commit(ctx context.Context) error {
	for i := range m.unclosed {
		for m.unclosed[i] > 0 {
			size := min(m.unclosed[i], 16*mib)
			if err := m.put(For(ctx, Close), i, size); err != nil {
				return err
			}
			m.unclosed[i], m.closed[i] = m.unclosed[i]-size, m.closed[i]+size
		}
	}
	for i, size := range m.closed {
		m.Free, m.closed[i] = m.Free+size, 0
	}
	return nil
}

// Law: whatever backups, repairs and a gateway take, every log can be closed, and a deletion has room.
func TestAFullDiskStillCommitsAndDeletes(t *testing.T) {
	const leftByContent = 4 * mib // at each seat, by the gateway
	dir := t.TempDir()
	rapid.Check(t, func(r *rapid.T) {
		count := rapid.IntRange(1, seats.Count).Draw(r, "seats")
		m := newModel(dir, rapid.Int64Range(128*mib, 2048*mib).Draw(r, "disk"), count)
		r.Repeat(map[string]func(*rapid.T){
			"put": func(r *rapid.T) {
				p := rapid.SampledFrom([]Purpose{Backup, Repair}).Draw(r, "purpose")
				seat := rapid.IntRange(0, count-1).Draw(r, "seat")
				size := rapid.SampledFrom([]int64{1, 8 * mib, 200 * mib, m.shares[seat].Room(p), m.shares[seat].Room(p) + 1}).Draw(r, "size")
				if err := m.put(For(t.Context(), p), seat, size); err != nil && !errors.Is(err, store.ErrFull) {
					r.Fatal(err)
				}
			},
			"upload": func(r *rapid.T) {
				m.append(max(0, m.shares[0].RoomForLogs()-leftByContent) / rapid.Int64Range(1, 4).Draw(r, "part"))
			},
			"commit": func(r *rapid.T) {
				if err := m.commit(t.Context()); err != nil || m.shed {
					r.Fatalf("the commit has failed, or needed to shed: %v", err)
				}
			},
			"": func(r *rapid.T) {
				if room := m.shares[0].RoomForLogs(); room < leftByContent || m.Free < seats.LedgersReserve {
					r.Fatalf("deletions have %d bytes, and the disk %d", room, m.Free)
				}
			},
		})
	})
}

func TestLogsThatEachSeatThoughtItCouldCloseAreClosed(t *testing.T) {
	m := newModel(t.TempDir(), 300*mib, seats.Count)
	m.append((m.Free - seats.LedgersReserve) / (seats.Count + 1))
	if err := m.commit(t.Context()); err != nil || !m.shed {
		t.Errorf("shed %v: %v", m.shed, err)
	}
}

func TestShardsOnTheirWayCountOnceForAllSeats(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		m, ctx := newModel(dir, 320*mib, 2), For(t.Context(), Backup) // backups get 246 MiB
		release, err := m.shares[0].Claim(ctx, 200*mib)
		if err != nil || !errors.Is(m.put(ctx, 1, 47*mib), store.ErrFull) {
			t.Fatalf("two seats got the same room: %v", err)
		}
		m.Free -= 200 * mib
		time.AfterFunc(writesWait/2, release)
		if err := m.put(ctx, 1, 46*mib); err != nil {
			t.Errorf("a shard that fits was refused beside one that was being flushed: %v", err)
		}
		m.shares[1].of.Lent = func() bool { return true }
		if err := m.put(ctx, 1, 10*mib); err != nil {
			t.Errorf("a compaction lacks the headroom: %v", err)
		}
	})
}
