package volume

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/ledger/custody"
	"holdfast/ledger/member"
	"holdfast/node/audit"
	"holdfast/node/book"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/logstore"
	"holdfast/store/pool"
)

// Stores are what a volume holds, opened together and closed together.
type Stores struct {
	dir    string
	first  *disk.Disk // the main volume, which has book and ledger as well
	disks  *disks     // the others
	Shelf  *pool.Pool // of all volumes
	Book   *book.Book
	Member *member.Store
	Board  *audit.Board
	Logs   *logstore.Store

	logged atomic.Int64 // bytes that the logs take of the main volume
	credit credit

	lacks func(p *Stores, vault ident.CID, shards []custody.Shard) error // told of shards that are gone; may be nil

	room       *room
	probes     func() *Probes
	shares     shares
	openedLogs atomic.Pointer[logstore.Store] // Logs, for the other seats

	MaxLedgers int // vaults whose ledgers may be here; see node/book/vaultslots.go

	users sync.WaitGroup // operations that are using it
	Gone  chan struct{}  // closed when the volume is not there any more
}

// isGone reports whether the volume is not there any more.
func (p *Stores) isGone() bool {
	select {
	case <-p.Gone:
		return true
	default:
		return false
	}
}

// BookName is the file of the book on the main volume.
const BookName = "book.db"

// openStores opens the volume of a node. If it is not there, or belongs to another
// node or vote key, the error is store.ErrPaused and nothing was written.
func (v *Volume) openStores(ctx context.Context, starting bool) (*Stores, error) {
	dir := filepath.Join(v.Dir, nodeconfig.VolumeName)
	marker, err := disk.ReadMarker(dir)
	if err != nil && starting {
		marker, err = v.mendMarker(dir, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", store.ErrPaused, err)
	}
	if marker.Node != v.Keys.Cert.Node || marker.Vote != v.Keys.Cert.Vote {
		return nil, fmt.Errorf("%w: %s: %w", store.ErrPaused, dir, errForeign)
	}
	if err := v.Probes.ready(dir); err != nil {
		return nil, err
	}
	p := &Stores{dir: dir, Gone: make(chan struct{}), lacks: v.losses.enter, probes: func() *Probes { return v.Probes }}
	p.credit.stopwatch = v.Stopwatch
	if err := v.fill(ctx, p, dir, marker.Volume); err != nil {
		return nil, errors.Join(err, p.close())
	}
	v.Probes.reserve(dir)
	return p, nil
}

// failed returns why a database of the volume is not used any more: it was found damaged, or
// its disk does not give it. Opening the volume anew finds out what is left.
func (p *Stores) failed() error {
	for _, err := range []error{p.Book.Broken(), p.Member.Broken(), p.Board.Broken()} {
		if err != nil {
			return err
		}
	}
	return nil
}

func (v *Volume) fill(ctx context.Context, p *Stores, dir string, id disk.VolumeID) (err error) {
	if p.first, err = v.openDisk(ctx, p, nodeconfig.MainVolume, disk.Config{Dir: dir, Capacity: v.Volumes.Current().Capacity, Volume: id, Beside: p.takenByLogs}); err != nil {
		return err
	}
	if err := v.openPool(ctx, p); err != nil {
		return err
	}
	if p.Book, err = book.Open(filepath.Join(dir, BookName), book.Hold, v.Now); err != nil {
		return err
	}
	p.room = v.roomIn(dir)
	p.Book.Doubt, p.Book.Room, p.Book.Changes = v.Doubt, p.room.forBook(), v.Changes
	p.Member, err = v.openMember(dir, p.room.forLedgers(member.Config{
		Dir: filepath.Join(dir, nodeconfig.LedgerName), Operator: v.Keys.Cert.Operator, Node: v.Keys.Cert.Node, Vote: v.Keys.Vote, Now: v.Now, Log: v.Log,
		Doubt: v.Doubt, BySource: p.Book.BySource, Ordered: v.Ordered,
	}))
	if err != nil {
		return err
	}
	p.MaxLedgers = member.DefaultVaults
	if p.Board, err = audit.OpenBoard(filepath.Join(dir, boardName), v.Audits); err != nil {
		return err
	}
	p.Board.Room = p.room.forBoard(p.sharing)
	p.Logs, err = v.openLogs(p)
	p.openedLogs.Store(p.Logs)
	return err
}

// reported takes what the shelf of a volume has found out.
func (v *Volume) reported(volume string) func(disk.Event) {
	count := v.Meters.Report(v.Log, volume)
	return func(e disk.Event) {
		count(e)
		v.losses.report(e)
	}
}

// openDisk opens one volume's shelf. The caller sets c.Beside only to what logs take.
func (v *Volume) openDisk(ctx context.Context, p *Stores, name string, c disk.Config) (*disk.Disk, error) {
	c.Now, c.Report = v.Now, v.reported(name)
	v.limit(p, &c)
	logs := c.Beside
	c.Beside = func() int64 {
		if logs == nil {
			return besideShards(c.Dir)
		}
		return besideShards(c.Dir) + logs()
	}
	return disk.Open(ctx, c)
}

// openPool makes one shelf of the main volume and the others. That one of those is not
// there is no error.
func (v *Volume) openPool(ctx context.Context, p *Stores) error {
	p.Shelf = pool.New()
	if err := p.Shelf.Add(pool.Volume{Name: nodeconfig.MainVolume, Free: p.mainFree}); err != nil {
		return err
	}
	if err := p.Shelf.Attach(nodeconfig.MainVolume, p.first); err != nil {
		return err
	}
	p.disks = &disks{
		settings: v.Volumes, pool: p.Shelf, main: p.first, node: v.Keys.Cert.Node, vote: v.Keys.Cert.Vote, probes: v.Probes, now: v.Now, log: v.Log,
		open: func(ctx context.Context, one nodeconfig.VolumeConfig, id disk.VolumeID) (*disk.Disk, error) {
			return v.openDisk(ctx, p, one.Name, disk.Config{Dir: one.Path, Capacity: one.Capacity, Volume: id})
		},
		free:    p.freeIn,
		changed: func() { notify(v.OnDisksChanged) },
		there:   map[string]*disk.Disk{}, away: map[string]string{}, resting: map[string]bool{},
	}
	return p.disks.follow(ctx)
}

// followSettings brings the volumes in line with their settings, which may leave less room than was measured.
func (p *Stores) followSettings(ctx context.Context) error {
	defer p.credit.end()
	return p.disks.follow(ctx)
}

// openMember opens the ledgers. If they are gone, so is the memory of this node's
// votes, and the volume is as good as gone. If only their database is lost it is made
// again from the files: this node then serves what they prove, and votes no more
// under its key.
func (v *Volume) openMember(volume string, c member.Config) (*member.Store, error) {
	mark := filepath.Join(volume, nodeconfig.LedgerMark)
	_, err := os.Lstat(mark)
	made := err == nil
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if left, err := os.ReadDir(c.Dir); made && len(left) == 0 {
		return nil, errors.Join(fmt.Errorf("%w: %w", store.ErrPaused, errNoLedgers), err)
	}
	s, err := member.Open(c)
	if errors.Is(err, member.ErrNoIndex) {
		s, err = v.rebuildMember(c)
	}
	if err != nil || made {
		return s, err
	}
	if err := atomicfile.WriteOwned(mark, nil, 0o600); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (v *Volume) rebuildMember(c member.Config) (*member.Store, error) {
	found, err := member.Rebuild(c)
	if err != nil {
		return nil, err
	}
	v.Log.Error("the record of this node's votes was lost: it can no longer vote in its existing vaults", "vaults", found.Vaults, "entries", found.Entries)
	return member.Open(c)
}

// close closes whatever is open.
func (p *Stores) close() error {
	p.shares.leave()
	var err error
	if p.Board != nil {
		err = errors.Join(err, p.Board.Close())
	}
	if p.Member != nil {
		err = errors.Join(err, p.Member.Close())
	}
	if p.Book != nil {
		err = errors.Join(err, p.Book.Close())
	}
	if p.disks != nil {
		err = errors.Join(err, p.disks.close())
	}
	if p.first != nil {
		err = errors.Join(err, p.first.Close())
	}
	return err
}

// boardName is the file of the board on the first volume.
const boardName = "audit.db"

// KnownCharter finds the charter for a peer that has not shown it.
func (p *Stores) KnownCharter(vault ident.CID) (ident.Signed, error) {
	if all, err := p.Member.Charters(vault); err == nil && len(all) > 0 {
		return all[0], nil
	}
	charter, known, err := p.Book.Charter(vault)
	if err == nil && !known {
		err = shardrpc.ErrUnknownVault
	}
	return charter, err
}

// IsAbsent reports whether the shelf is well and has not got the shard.
func IsAbsent(err error) bool {
	return errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrCorrupt)
}
