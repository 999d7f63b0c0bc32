package revocations

import (
	"context"
	"io/fs"
	"os"
	"sync"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
)

// Keeper is what one gateway knows of removed and revoked keys. It never forgets a record, so a table that goes back
// revives no key. It is safe for concurrent use.
type Keeper struct {
	// OnlyOwn keeps the records about other keys than the guarded ones out of the file, which a hostile writer could
	// otherwise fill. It is set before the first use.
	OnlyOwn bool

	file string
	now  func() time.Time

	looking sync.Mutex // is taken before mu, and guards stamp
	stamp   string     // of the table that known has

	mu      sync.Mutex // is taken inside transactions, so its holder never waits for the table
	known   accesskeys.Book
	version int // grows with known
	guards  []*guard

	fileSeen fs.FileInfo // of the file that known has; nil if there was none
	damage   error       // why that file cannot be read

	inFile, inTable int // the versions that Save and Share have last stored
}

// NewKeeper reads the file of this machine's Book, and fails if that is damaged.
func NewKeeper(file string, now func() time.Time) (*Keeper, error) {
	k := &Keeper{file: file, now: now}
	k.readFile()
	return k, k.damage
}

// learn is called with the lock held.
func (k *Keeper) learn(b accesskeys.Book) {
	if news := b.Without(k.known); !news.IsEmpty() {
		k.known = k.known.With(news)
		k.version++
	}
}

// readFile is called with the lock held.
func (k *Keeper) readFile() {
	info, _ := os.Stat(k.file) // LoadBook tells a missing file from one that cannot be read
	if k.damage == nil && isSameFile(k.fileSeen, info) {
		return
	}
	b, err := accesskeys.LoadBook(k.file)
	k.learn(b)
	k.fileSeen, k.damage = info, err
	k.inFile = 0 // the file may have lost records
}

func isSameFile(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// Look learns the records in a table. It is cheap while they do not change. It must not be called in a transaction.
func (k *Keeper) Look(ctx context.Context, from table.Reader) error {
	stamp, err := readStamp(ctx, from)
	if err != nil {
		return err
	}
	k.looking.Lock() // so that many requests read new records only once
	defer k.looking.Unlock()
	if stamp == k.stamp {
		return nil
	}
	b, err := Read(ctx, from)
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.learn(b)
	k.stamp = stamp
	k.inTable = 0 // the table may have lost records
	return nil
}

// Save unites what is known with this machine's files, in both directions.
func (k *Keeper) Save(ctx context.Context) error {
	k.mu.Lock()
	k.readFile()
	var own []accesskeys.Key
	for _, g := range k.guards {
		g.follow()
		if k.OnlyOwn {
			own = append(own, g.inFile.All()...)
		}
	}
	damage := k.damage
	k.mu.Unlock()
	if damage != nil {
		return damage
	}
	return k.store(&k.inFile, func(b accesskeys.Book) error {
		if k.OnlyOwn {
			b = b.About(own...)
		}
		return accesskeys.Remember(ctx, k.file, b, k.now())
	})
}

// Share gives a table the records that it lacks.
func (k *Keeper) Share(ctx context.Context, to Store) error {
	return k.store(&k.inTable, func(b accesskeys.Book) error { return Write(ctx, to, b, k.now()) })
}

// store calls write unless the version that it has last stored is the present one.
func (k *Keeper) store(stored *int, write func(accesskeys.Book) error) error {
	k.mu.Lock()
	known, version := k.known, k.version
	isStored := *stored == version
	*stored = version // a Look meanwhile may take that back
	k.mu.Unlock()
	if isStored {
		return nil
	}
	err := write(known)
	if err != nil {
		k.mu.Lock()
		defer k.mu.Unlock()
		*stored = 0
	}
	return err
}
