package logship

import (
	"context"
	"crypto/sha256"
	"sync"
	"time"

	"holdfast/app/dbsession"
	"holdfast/snapshot/dblog"
)

const (
	// heartbeat is how often an idle server gets a record, the place is saved, and the status is reported.
	heartbeat = time.Minute
	// lastRecordTime is how long a service that is stopped may send the marks that wait.
	lastRecordTime = 5 * time.Second
)

// Sink stores records.
type Sink interface {
	// Put returns when the object is durable, with the gateway's time, which is zero if it is not known.
	Put(ctx context.Context, key string, body []byte, hash [sha256.Size]byte) (arrived time.Time, err error)
}

// Config describes one database's log.
type Config struct {
	// A new chain begins when one of these is not that of the saved place.
	Database, Host, Vault string

	Client string        // see dbsession.Open
	Folder string        // of the log's files, as this process sees it
	Every  time.Duration // the least time between two records with news
	Dir    string        // for the service's place, and the job's note of a base; one service may use it
	Sink   Sink

	// MakeBase runs the job that calls BeginBase.
	MakeBase func(context.Context) error
	// Report is called each minute, when the status changes, and at the end. It delays no record.
	Report func(dblog.Status)
}

// session is what the service needs of a dbsession.Session.
type session interface {
	Server() dblog.Server
	IsStandby() bool
	PageSize() int64
	CheckLog(context.Context) error
	Position(context.Context) (dblog.Position, error)
	SwitchFile(context.Context) (dblog.Position, error)
	Close() error
}

// follower is the service. Its four loops take marks, send them, make bases, and report.
type follower struct {
	Config
	open   func(context.Context) (session, error)
	now    func() time.Time // the wall clock, which may jump; waits use the monotonic one
	marked chan struct{}    // wakes the sender
	buffer []byte           // the sender's

	saving sync.Mutex // orders the writes of the place

	mu      sync.Mutex // guards what follows, and the chain's fields
	chain   *chain     // nil after a break, until the next mark
	history history
	health  health
}

// Follow sends the log until ctx ends, and then returns nil. It tries again after every failure, and reports it.
func Follow(ctx context.Context, c Config) error {
	if err := dblog.CheckName(c.Database); err != nil {
		return err
	}
	newFollower(c, opener(c.Client), time.Now).run(ctx)
	return nil
}

func opener(client string) func(context.Context) (session, error) {
	return func(ctx context.Context) (session, error) { return dbsession.Open(ctx, client) }
}

func newFollower(c Config, open func(context.Context) (session, error), now func() time.Time) *follower {
	f := &follower{Config: c, open: open, now: now, marked: make(chan struct{}, 1), buffer: make([]byte, dblog.MaxData)}
	f.loadPlace()
	return f
}

func (f *follower) run(ctx context.Context) {
	var loops sync.WaitGroup
	for _, loop := range []func(context.Context){f.takeMarks, f.sendRecords, f.makeBases, f.report} {
		loops.Go(func() { loop(ctx) })
	}
	loops.Wait()

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastRecordTime)
	defer cancel()
	_ = f.sendWaiting(last) // the bytes stay in the server's files
	f.savePlace()
	f.Report(f.status())
}

// pause reports whether the time has passed before ctx has ended.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
