package offsite

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"holdfast/internal/prose"
	"holdfast/internal/system/atomicfile"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/oldvault"
)

// Config says whose copies are meant, and how they are reached.
type Config struct {
	Home    local.Home
	Profile local.Profile
	Options local.Options // of the vault's session

	MovedFrom oldvault.Source

	// Connect opens a destination's storage; nil is remote.Open.
	Connect func(remote.Address, remote.Credentials, remote.Options) (remote.Conn, error)
}

// Book returns the vault's destinations.
func (c Config) Book() destination.Book { return destination.Open(c.Home, c.Profile) }

func (c Config) now() time.Time { return c.Options.WithDefaults().Now() }

func (c Config) connect(a remote.Address, key remote.Credentials, upload int64) (remote.Conn, error) {
	return c.connectWith(a, key, remote.Options{Upload: upload})
}

func (c Config) connectWith(a remote.Address, key remote.Credentials, o remote.Options) (remote.Conn, error) {
	o.Now, o.Say = c.now, c.Options.Warn
	if c.Connect != nil {
		return c.Connect(a, key, o)
	}
	return remote.Open(a, key, o)
}

// openVault takes neither the writer's lock nor the index that backups use, so a run never delays one.
func (c Config) openVault(ctx context.Context) (*vault.Session, error) {
	o := c.Options
	o.Adds, o.Serves, o.Recurs = false, true, true
	s, err := vault.Open(ctx, c.Home, c.Profile.Name, o)
	if err == nil && s.Replica.Vault() != c.Profile.Vault {
		return nil, errors.Join(local.ErrMoved, s.Close())
	}
	return s, err
}

// RunOptions are the choices of one run. The zero value will do.
type RunOptions struct {
	Upload   int64 // limit in bytes per second; 0 for the destination's own
	Depth    Depth
	Progress *Progress
	// Asked says that a person or a script has started the run. It then compares the ledgers even if nothing is new.
	Asked bool

	found int64 // see remote.SpaceState.Found
}

// Result is a destination after a run.
type Result struct {
	destination.Record
	Tally
}

// Run gives the vault back what it has lost, brings one destination up to the vault's last commit, renews its locks,
// and deletes what is due. It can be stopped or killed at any time. It notes its failure in the record,
// unless ctx has ended.
//
// The error is destination.ErrBusy if another process stays at work there, which then does this run too. It is
// remote.ErrAway for a disk that is not connected, and for a friend's machine that is off.
func Run(ctx context.Context, c Config, id string, o RunOptions) (Result, error) {
	type ending struct {
		Result
		err error
	}
	ended := make(chan ending, 1)
	go func() {
		result, err := run(ctx, c, id, o)
		ended <- ending{result, err}
	}()
	select {
	case e := <-ended:
		return e.Result, e.err
	case <-ctx.Done():
	}
	select {
	case e := <-ended:
		return e.Result, e.err
	case <-time.After(stopLimit):
		return Result{}, ctx.Err()
	}
}

// stopLimit is how long a run that is stopped may take to save its state. One that hangs in a call to a disk is then
// left behind with its turn, so that it cannot keep the next backup from starting.
const stopLimit = 15 * time.Second

func run(ctx context.Context, c Config, id string, o RunOptions) (result Result, _ error) {
	if o.Progress == nil {
		o.Progress = new(Progress)
	}
	book := c.Book()
	err := book.Request(ctx, id, func() (err error) {
		if err := c.Home.CheckCurrent(c.Profile); err != nil { // the record may be the new vault's by now
			return err
		}
		if result.Record, err = book.Load(id); err != nil {
			return err
		}
		result.Attempt = c.now()
		if err = update(ctx, c, &result, o); ctx.Err() != nil {
			return ctx.Err()
		}
		o.Depth = Weekly // a second verification would end the alarm that the first has raised
		if !leavesVerdict(result.Record, err) {
			result.Failure = failureOf(err, result.Failure, result.Attempt)
		}
		return cmp.Or(err, book.Save(result.Record))
	})
	return result, err
}

func update(ctx context.Context, c Config, r *Result, o RunOptions) error {
	conn, err := connect(c, &r.Record, cmp.Or(o.Upload, r.Upload))
	if err != nil {
		return err
	}
	defer conn.Close()
	if r.Address.IsFriend() {
		return updateFriend(ctx, c, r, conn, o)
	}
	return updateAt(ctx, c, r, conn, o)
}

func updateAt(ctx context.Context, c Config, r *Result, conn remote.Conn, o RunOptions) (err error) {
	source := &vaultSource{config: c}
	defer source.close()
	m := c.mirrorOf(r.Record, conn, source)
	m.progress, m.tally, m.isAsked = o.Progress, r.Tally, o.Asked
	m.found = o.found
	healing := &healingSource{vaultSource: source, mirror: m, depth: o.Depth}
	m.source = healing
	if err = m.update(ctx, o.Depth); errors.Is(err, object.ErrLost) { // they may have been released meanwhile
		err = m.update(ctx, Weekly)
	}
	if err == nil && healing.isIdle && m.tally.Sent == 0 {
		err = noteIdle(ctx, conn, c.Profile.Vault, source.now())
	}
	if isWeekly := m.record.Verified != r.Verified; isWeekly && (err == nil || IsFull(err)) {
		err = cmp.Or(err, m.dropFormer(ctx, c.MovedFrom))
	}
	m.record.Harm.Damaged = max(m.record.Harm.Damaged, healing.rejected)
	r.Record, r.Tally = m.record, m.tally
	return err
}

// mirrorOf returns the mirror of a destination whose turn the caller has.
func (c Config) mirrorOf(r destination.Record, store remote.Store, source *vaultSource) *mirror {
	book := c.Book()
	return &mirror{
		store: store, source: source, now: source.now, random: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), progress: new(Progress),
		inv: loadInventory(book.InventoryFile(r.ID), c.Profile.Vault), record: r,
		persist: func(r destination.Record, inv *inventory) error { return persist(book, r, inv) },
	}
}

// connect opens a destination, and notes where a disk was found.
func connect(c Config, r *destination.Record, upload int64) (remote.Conn, error) {
	if r.Address.IsFolder() {
		found, err := findDisk(c, *r, upload)
		if err == nil {
			r.Address, r.FileSystem = found.at, found.fileSystem
		}
		return found.Conn, err
	}
	key, err := c.Book().Credentials(*r)
	if err != nil {
		return nil, err
	}
	return c.connectWith(r.Address, key, remote.Options{Upload: upload, Locked: r.Locked, Home: c.Home.Dir})
}

// persist writes the record first: after a kill in between, a finding is counted twice, and not forgotten.
func persist(book destination.Book, r destination.Record, inv *inventory) error {
	if err := book.Save(r); err != nil {
		return err
	}
	return atomicfile.FillOwned(book.InventoryFile(r.ID), inv.write, 0o600)
}

// maxFailure is how much of an error's text is kept.
const maxFailure = 400

func brief(err error) string { return prose.Cut(prose.OneLine(err.Error()), maxFailure) }

func failureOf(err error, before destination.Failure, now time.Time) destination.Failure {
	f := destination.Failure{Cause: destination.OtherCause, Since: before.Since}
	switch {
	case err == nil:
		return destination.Failure{}
	case errors.Is(err, ErrVault):
		f.Cause = destination.VaultAway
	case IsAway(err):
		f.Cause = destination.Away
	case errors.Is(err, remote.ErrRefused), errors.Is(err, remote.ErrNoCredentials):
		f.Cause = destination.Refused
	case errors.Is(err, remote.ErrNoBucket), errors.Is(err, errUnmarked), errors.Is(err, ErrWiped), remote.IsDiskless(err):
		f.Cause = destination.Gone
	}
	wasUnplugged := before.Cause == destination.Away && f.Cause == destination.VaultAway
	if f.Text = brief(err); f.Since.IsZero() || wasUnplugged {
		f.Since = now
	}
	return f
}
