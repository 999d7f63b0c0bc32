package mapped

import (
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"

	"go.etcd.io/bbolt"
)

// DB is a database whose file may turn out to be damaged, or its disk to be broken, while it
// is in use. bbolt panics then, or faults in mapped memory; here that is an error, and every
// later use gets the same one: who opens the file anew finds out what is left of it.
type DB struct {
	*bbolt.DB
	file    *os.File
	ahead   bool       // see OpenAhead
	writing sync.Mutex // who waits for bbolt's own lock waits for ever once the database has failed
	flushes atomic.Pointer[flush]

	shedding shedding

	mu     sync.Mutex
	failed error
	locked bool // for ever, by what has failed
}

// flush is a change that is being written, from the end of its function on.
type flush struct {
	id    int // of its transaction
	ended chan struct{}
}

// View is bbolt's, with an error for damage, and returns when all that f has seen is on the disk:
// bbolt shows a change some milliseconds before that, and an answer may be a promise.
func (db *DB) View(f func(tx *bbolt.Tx) error) error {
	seen := 0
	err := db.guard(db.DB.View, func(tx *bbolt.Tx) error {
		seen = tx.ID()
		return f(tx)
	})
	if last := db.flushes.Load(); last != nil && last.id == seen {
		<-last.ended
	}
	if failed := db.Failed(); failed != nil {
		return failed
	}
	return err
}

// Update is bbolt's, with an error for damage: then nothing was written. An error that comes after
// f is the system's. If it is not known then whether the change is on the disk, or nothing can be read
// any more, the database is not used any more.
func (db *DB) Update(f func(tx *bbolt.Tx) error) error {
	db.writing.Lock()
	defer db.writing.Unlock()
	var this *flush
	defer func() {
		if this != nil {
			close(this.ended)
		}
	}()
	err := db.guard(db.DB.Update, func(tx *bbolt.Tx) error {
		if db.ahead {
			db.AllocSize = growth(tx.Size())
		}
		err := f(tx)
		if err == nil {
			this = &flush{tx.ID(), make(chan struct{})}
			db.flushes.Store(this)
		}
		return err
	})
	if err != nil && this != nil && db.Failed() == nil {
		err = refusal{err}
		if db.shows(this.id) {
			db.fail(err, false)
		}
	}
	return err
}

// shows reports whether readers see a change, or get nothing but errors: bbolt has no mapping where
// it could not map a file that grows.
func (db *DB) shows(id int) (seen bool) {
	err := db.guard(db.DB.View, func(tx *bbolt.Tx) error {
		seen = tx.ID() >= id
		return nil
	})
	return seen || err != nil
}

// Failed returns why the database is not used any more, nil while it is. The error is
// ErrDamaged if the file is to blame, and not the disk.
func (db *DB) Failed() error {
	db.mu.Lock()
	defer db.mu.Unlock()
	return db.failed
}

func (db *DB) fail(why error, locked bool) {
	db.mu.Lock()
	defer db.mu.Unlock()
	db.locked = db.locked || locked
	if db.failed == nil {
		db.failed = why
	}
}

// guard calls f in a transaction. One that was not ended after a panic keeps the locks of bbolt.
func (db *DB) guard(transact func(func(*bbolt.Tx) error) error, f func(*bbolt.Tx) error) (err error) {
	if err := db.Failed(); err != nil {
		return err
	}
	var tx *bbolt.Tx
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			if !ofDatabase(r) {
				panic(r)
			}
			err = blame(db.file.Name(), r)
			db.fail(err, tx == nil || tx.DB() != nil)
		}
	}()
	return transact(func(begun *bbolt.Tx) error {
		if tx = begun; tx.Size() >= longFile {
			db.beginUse()
			defer db.endUse()
		}
		return f(tx)
	})
}

// ofDatabase reports whether a panic comes from what is in a file: it is a fault in mapped
// memory, or bbolt's own. Others are mistakes of this program. It is called by the deferred
// function that has recovered.
func ofDatabase(panicked any) bool {
	if _, fault := panicked.(interface{ Addr() uintptr }); fault {
		return true
	}
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers)])
	for panics := false; ; {
		frame, more := frames.Next()
		panics = panics || frame.Function == "runtime.gopanic"
		if panics && !strings.HasPrefix(frame.Function, "runtime.") {
			return strings.HasPrefix(frame.Function, "go.etcd.io/bbolt")
		}
		if !more {
			return false
		}
	}
}

// Forget gives back the memory through which the file was read: see the function.
func (db *DB) Forget() error {
	return db.guard(func(func(*bbolt.Tx) error) error { return Forget(db.DB) }, nil)
}

// Close closes the database. One that is locked for ever stays mapped: only its file is given free.
func (db *DB) Close() error {
	db.shedding.stop()
	db.mu.Lock()
	locked := db.locked
	db.mu.Unlock()
	if locked {
		return release(db.file)
	}
	return db.DB.Close()
}
