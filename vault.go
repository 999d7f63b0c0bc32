package holdfast

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/system/memory"
	"holdfast/node/ownstore"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/content"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// Options are the settings of an open vault. The zero value gives the command's defaults.
type Options struct {
	Home  string // the folder of this machine's vaults; by default $HOLDFAST_HOME, or the user's configuration folder
	Cache string // by default $HOLDFAST_CACHE, or the user's cache folder
	// LockWait is how long Put and Backup wait for another process that is writing to the vault; by default 30 seconds.
	LockWait time.Duration
	// Warn is told what a person should know although a call goes on. Several goroutines may call it at once.
	Warn func(text string)
}

// Vault is an open vault. It is safe for concurrent use. Reads run side by side, and writes take turns.
//
// Each call asks the operators anew, and sees what all devices have stored until then. Between calls a Vault
// holds no lock, so a service may keep it open while jobs on the same machine back up.
type Vault struct {
	home    local.Home
	name    string
	options local.Options
	grace   time.Duration
	network string
	nodes   *ownstore.Demand // starts the nodes of this machine's own store
	series  replica.Series
	tally   content.Tally

	turn        chan struct{}      // holds a value while a call writes
	invitations chan *sharedCommit // the calls of Put that wait for the turn listen here
	guests      atomic.Int64       // calls of Put that have followed an invitation, and not returned

	mu      sync.Mutex // orders the beginning of calls and Close
	alive   context.Context
	end     context.CancelFunc
	running sync.WaitGroup
	indexed atomic.Int64 // open sessions that use the index in the cache, or wait for it

	gets      []*get          // that wait for the next look; guarded by mu, like looking
	looking   bool            // serveGets runs
	lastIndex <-chan struct{} // is closed when the last look has given the index back; only serveGets uses it
}

// Open opens the vault with this name or ID. An empty name means $HOLDFAST_VAULT, or else the only vault
// on this machine. Options may be nil. Open does not use the network.
//
// If the vault is in a store on this machine's own disks, and no process runs its nodes, the first call starts them
// in this one. Close stops them.
func Open(ctx context.Context, name string, o *Options) (*Vault, error) {
	o = cmp.Or(o, &Options{})
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	home, err := local.Home{Dir: o.Home, Cache: o.Cache}.OrDefault()
	if err != nil {
		return nil, fmt.Errorf("find this machine's vaults: %w", err)
	}
	var profile local.Profile
	if name, err = home.Find(cmp.Or(name, os.Getenv(local.EnvVault))); err == nil {
		profile, err = home.Load(name)
	}
	if err != nil {
		return nil, errkind.Mark(fmt.Errorf("open a vault in %s: %w", home.Dir, err))
	}
	if err := memory.Check(); err != nil {
		return nil, errkind.Mark(err)
	}
	grace, err := local.Grace()
	if err != nil {
		return nil, errkind.Mark(err)
	}
	once, err := local.SendOnceFromEnv()
	if err != nil {
		return nil, errkind.Mark(err)
	}
	v := &Vault{grace: grace, home: home, name: name, turn: make(chan struct{}, 1), invitations: make(chan *sharedCommit)}
	v.options = local.Options{SendOnce: once, Warn: o.Warn, Wait: cmp.Or(o.LockWait, local.DefaultWait), Shared: new(p2p.Shared)}.WithDefaults()
	first, _ := profile.FirstCharter() // each call reports a damaged one
	v.network = first.Network
	v.nodes = &ownstore.Demand{Store: ownstore.Store{Home: home.Dir}, Warn: o.Warn}
	v.alive, v.end = context.WithCancel(context.Background())
	return v, nil
}

// Name returns what this machine calls the vault.
func (v *Vault) Name() string { return v.name }

// Close interrupts the calls that are running, closes what Get and FS have returned, and waits for all of that.
// What was acknowledged stays stored. Close cannot interrupt the Read method of a reader that was given to Put.
func (v *Vault) Close() error {
	v.mu.Lock()
	v.end()
	v.mu.Unlock()
	v.running.Wait()
	v.series.Close()
	v.options.Shared.CloseIdle()
	v.nodes.Close()
	return nil
}

// begin starts a call. Its context also ends when the vault is closed, and Close waits until done is called.
func (v *Vault) begin(ctx context.Context) (call context.Context, done func(), err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.alive.Err() != nil {
		return nil, nil, ErrClosed
	}
	if ctx.Err() != nil {
		return nil, nil, interruption(ctx)
	}
	v.running.Add(1)
	call, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stopCaller := context.AfterFunc(ctx, func() { cancel(interruption(ctx)) })
	stopVault := context.AfterFunc(v.alive, func() { cancel(ErrClosed) })
	return call, func() { stopCaller(); stopVault(); cancel(nil); v.running.Done() }, nil
}

// interruption says why the caller's context has ended. It does not wrap the caller's cause, which may be
// io.EOF and would pass for the end of a file.
func interruption(ctx context.Context) error {
	if cause := context.Cause(ctx); cause != ctx.Err() {
		return fmt.Errorf("%w: %v", ctx.Err(), cause)
	}
	return ctx.Err()
}

// purpose is what a session is opened for.
type purpose int

const (
	toJudge purpose = iota // waits for every member
	toRead
	toServe // reads for as long as the caller likes
	toWrite
)

// session is a vault.Session that counts while it has the index in the cache.
type session struct {
	*vault.Session
	standing   poll.Standing
	release    func()
	leaveStore func()
}

func (s session) close() {
	s.Close()
	s.release()
	s.leaveStore()
}

// connect returns a session whose view of the vault is up to date. The caller closes it. Only one session can
// have the index in the cache, so a reader does not wait for it behind another call.
func (v *Vault) connect(ctx context.Context, p purpose) (s session, err error) {
	if s.leaveStore, err = v.nodes.Use(ctx, v.network); err != nil {
		return s, err
	}
	o := v.options
	o.Reads, o.Adds = p == toRead || p == toServe, p == toWrite
	if o.Reads || o.Adds { // a status waits for every node
		o.Grace = v.grace
	}
	s.release = func() { v.indexed.Add(-1) }
	if taken := v.indexed.Add(1) > 1; p == toServe || p == toRead && taken {
		s.release()
		o.Serves, s.release = true, func() {}
	}
	rep, err := v.series.Open(ctx, v.home, v.name, o)
	if err != nil {
		s.release()
		s.leaveStore()
		return s, err
	}
	s.Session = vault.Over(rep)
	s.Content.Tally = &v.tally
	update := s.Replica.Sync
	if p == toWrite {
		update = s.Begin
	}
	if s.standing, err = update(ctx); err != nil {
		s.close()
		return s, err
	}
	for _, doubt := range s.standing.Doubts() {
		o.Warn(doubt)
	}
	return s, nil
}

// use makes one whole call with a session.
func (v *Vault) use(ctx context.Context, p purpose, work func(context.Context, session) error) error {
	ctx, done, err := v.begin(ctx)
	if err != nil {
		return err
	}
	defer done()
	if p == toWrite {
		select {
		case v.turn <- struct{}{}:
			defer func() { <-v.turn }()
		case <-ctx.Done():
			return explain(ctx, ctx.Err())
		}
	}
	s, err := v.connect(ctx, p)
	if err != nil {
		return explain(ctx, err)
	}
	defer s.close()
	return explain(ctx, work(ctx, s))
}
