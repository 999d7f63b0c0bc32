package offsite

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/mounts"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
	"holdfast/store/backupdir"
	"holdfast/store/disk"
	"holdfast/store/seats"
)

// The refusals of a folder.
var (
	ErrUnmounted = errors.New("it looks like a mount point without its disk")
	ErrInVolume  = errors.New("it is part of a store or of a node's volume")
	ErrNameTaken = errors.New("a copy needs that name for itself, and backups would leave your files there out")
)

// Addition is a destination as its owner asks for it.
type Addition struct {
	Address remote.Address
	Key     remote.Credentials // of a bucket; a known one keeps what this lacks
	NoLocks bool               // no lock is tried or set

	Name   string // of a friend; empty keeps the one he has, or gives him the default
	Line   Line   // of a friend; without one that Pairs, this machine must have a key already
	Called bool   // the Address is one at which he is to call, so it counts only once he has

	// The settings; nil keeps those of a known destination.
	Upload       *int64
	OverdueAfter *time.Duration
}

// Trial is what trying a destination has shown. Nothing is noted on this machine before Accept.
type Trial struct {
	Record    destination.Record // as it would be
	Known     bool               // the vault has this destination already
	Unproved  error              // why a bucket's locks do not count, if they were tried
	Space     remote.SpaceState  // of a friend, if he was asked
	MayDelete bool               // the key deletes objects without a lock

	c      Config
	asked  Addition
	key    remote.Credentials // zero: it stays
	name   string             // of a friend; empty: it stays
	marked bool               // the folder has its marker
	before destination.Settings
}

// Try finds out what a destination is good for. It writes a few small objects to a bucket, and nothing to a folder.
// It redeems a friend's line.
func Try(ctx context.Context, c Config, a Addition) (*Trial, error) {
	known, _ := c.Book().List() // one that cannot be read is added anew
	t := &Trial{c: c, asked: a, MayDelete: true}
	t.Record.Settings = destination.Settings{ID: newID(), Address: a.Address, Added: c.now()}
	try := t.tryFolder
	switch {
	case a.Address.IsBucket():
		try = t.tryBucket
	case a.Address.IsFriend():
		try = t.tryFriend
	}
	isTemporary := a.Key.Token != ""
	a.Key.Token = "" // later runs have none
	switch err := try(ctx, a, known); {
	case isTemporary && errors.Is(err, remote.ErrRefused):
		return nil, fmt.Errorf("%s: %w; a copy needs a key that lasts, and %s is used only to check or recover", a.Address, err, remote.EnvToken)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", t.place(), err)
	}
	t.applySettings()
	return t, nil
}

// place names the destination in an error.
func (t *Trial) place() string {
	if t.Known && t.asked.Address.IsFriend() {
		return t.before.Place()
	}
	return destination.Settings{Address: t.asked.Address}.Place()
}

func (t *Trial) applySettings() {
	t.Record.Name = cmp.Or(t.name, t.Record.Name)
	if t.asked.Upload != nil {
		t.Record.Upload = *t.asked.Upload
	}
	if t.asked.OverdueAfter != nil {
		t.Record.OverdueAfter = *t.asked.OverdueAfter
	}
}

func newID() string {
	var id [idSize]byte
	rand.Read(id[:])
	return hex.EncodeToString(id[:])
}

func (t *Trial) recognize(known []destination.Record, is func(destination.Record) bool) {
	if i := slices.IndexFunc(known, is); i >= 0 {
		t.Record, t.Known, t.before = known[i], true, known[i].Settings
	}
}

func (t *Trial) tryBucket(ctx context.Context, a Addition, known []destination.Record) error {
	t.recognize(known, func(r destination.Record) bool { return r.Address == a.Address })
	old, _ := t.c.Book().Credentials(t.Record) // a new destination has none, and a lost one is given again
	if t.Known && old.IsComplete() && isSameKey(a.Key.Or(old), old) {
		return nil
	}
	t.key = a.Key.Or(old)
	var root atomic.Value
	conn, err := t.c.connectWith(a.Address, t.key, remote.Options{
		Untried: true, Locked: t.Record.Locked, Trusts: func(a remote.Authority) { root.Store(a) },
	})
	if err != nil {
		return err
	}
	defer conn.Close()
	defer func() {
		vouching, _ := root.Load().(remote.Authority) // none without TLS
		t.key.Authority = t.key.Authority.Kept(vouching)
	}()
	if t.MayDelete, err = tryAccess(ctx, conn); err != nil || t.Known && !t.Record.Locked || !t.Known && a.NoLocks {
		return err
	}
	err = proveLocks(ctx, conn, t.c.now())
	if errors.Is(err, ErrUnproved) && !t.Known {
		t.Unproved = err
		return nil
	}
	t.Record.Locked = true
	return err
}

// isSameKey reports whether a key that is given adds nothing to the one that is kept.
func isSameKey(given, kept remote.Credentials) bool {
	if kept.Authority != "" {
		given.Authority = given.Authority.Kept(kept.Authority)
	}
	return given == kept
}

// recognizeFolder knows a disk by its marker, since several may take turns at one address.
func (t *Trial) recognizeFolder(known []destination.Record) {
	if conn, err := t.c.connect(t.asked.Address, remote.Credentials{}, 0); err == nil {
		id := markerOf(conn)
		t.Record.ID, t.marked = cmp.Or(id, t.Record.ID), id != ""
		conn.Close()
	}
	t.recognize(known, func(r destination.Record) bool { return r.ID == t.Record.ID })
}

func (t *Trial) tryFolder(_ context.Context, a Addition, known []destination.Record) error {
	dir := a.Address.Folder()
	t.recognizeFolder(known)
	existing, err := nearestFolder(dir)
	if err != nil {
		return err
	}
	t.Record.Address, t.Record.SameDisk = a.Address, mounts.Shared(existing, t.c.Home.Dir)
	hadDisk := slices.ContainsFunc(known, func(r destination.Record) bool { return r.Address == a.Address && !r.SameDisk })
	switch {
	case t.marked:
	case mounts.Missing(withoutLinks(existing, dir)) != "" || hadDisk && t.Record.SameDisk:
		return ErrUnmounted
	case isInVolume(dir):
		return ErrInVolume
	}
	if name := backupdir.InWayOfCopy(dir); name != "" {
		return fmt.Errorf("the folder already has %q: %w", name, ErrNameTaken)
	}
	return nil
}

// nearestFolder returns a folder, or its parent if it is still to be made. A longer missing path is likely a disk that is away.
func nearestFolder(dir string) (string, error) {
	for _, path := range []string{dir, filepath.Dir(dir)} {
		switch info, err := os.Stat(path); {
		case err == nil && info.IsDir():
			return path, nil
		case err == nil:
			return "", fmt.Errorf("%s is not a folder", path)
		case !errors.Is(err, fs.ErrNotExist):
			return "", err
		}
	}
	return "", fmt.Errorf("%w: there is no folder %s", remote.ErrAway, filepath.Dir(dir))
}

// withoutLinks resolves a path that is a folder, or directly in it.
func withoutLinks(folder, path string) string {
	resolved, err := filepath.EvalSymlinks(folder)
	if err != nil {
		return path
	}
	return filepath.Join(resolved, path[len(folder):])
}

// isInVolume keeps the copy's files apart from a node's, which have the same names.
func isInVolume(dir string) bool {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Lstat(filepath.Join(dir, disk.MarkerName)); err == nil || filepath.Base(dir) == seats.Subfolder {
			return true
		}
	}
	return false
}

// recognizeAgain finds the destination if another process, such as a gateway, has added it since the trial.
// The error is destination.ErrBusy if the trial does not hold for what was added.
func (t *Trial) recognizeAgain() error {
	tried := t.Record.Settings
	known, _ := t.c.Book().List() // one that cannot be read is added anew
	if tried.Address.IsFolder() {
		t.recognizeFolder(known)
	} else {
		t.recognize(known, func(r destination.Record) bool { return r.Address.SamePlace(tried.Address) })
	}
	isReachedAlike := t.Record.Address == tried.Address && t.Record.Line == tried.Line
	if !isReachedAlike || t.Record.Locked != tried.Locked {
		return fmt.Errorf("%w, and has added it with other settings", destination.ErrBusy)
	}
	t.applySettings()
	return nil
}

// Accept adds the destination, or changes a known one. The next run makes the copy.
func (t *Trial) Accept(ctx context.Context) error {
	book := t.c.Book()
	if !t.Known {
		end, err := book.TurnToAdd(ctx)
		if err != nil {
			return err
		}
		defer end()
		if err := t.recognizeAgain(); err != nil {
			return err
		}
	}
	if t.Record.Address.IsFolder() && !t.marked {
		if err := t.markFolder(ctx); err != nil {
			return fmt.Errorf("%s: %w", t.Record.Address, err)
		}
	}
	if t.key.IsComplete() {
		if err := book.SaveCredentials(t.Record.ID, t.key); err != nil {
			return err
		}
	}
	if t.Known && t.Record.Settings == t.before {
		return errors.Join(t.endPairing(), book.Settle(t.Record.Address))
	}
	end, err := book.Turn(ctx, t.Record.ID)
	if err != nil {
		return err
	}
	defer end()
	if newest, err := book.Load(t.Record.ID); err == nil { // a run may have ended since the trial
		if newest.Address != t.Record.Address {
			newest.Space.FoundAt = remote.Address{}
		}
		newest.Settings = t.Record.Settings
		if newest.Line != t.before.Line && newest.Failure.Cause == destination.Refused { // the friend has just taken the new key
			newest.Failure = destination.Failure{}
		}
		t.Record = newest
	}
	if err := book.Save(t.Record); err != nil {
		return err
	}
	if err := t.endPairing(); err != nil {
		return err
	}
	return book.Settle(t.Record.Address)
}

func (t *Trial) markFolder(ctx context.Context) error {
	if err := linkguard.Mkdir(t.Record.Address.Folder(), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	conn, err := t.c.connect(t.Record.Address, remote.Credentials{}, 0)
	if err != nil {
		return err
	}
	defer conn.Close()
	return mark(ctx, conn, t.Record.ID)
}

// Remove forgets a destination and destroys its key on this machine. The copy stays, and its locks run out.
func Remove(ctx context.Context, c Config, id string) error {
	end, err := c.Book().Turn(ctx, id)
	if err != nil {
		return err
	}
	defer end()
	return errors.Join(c.Book().Remove(id), reach.OpenBook(c.Home.Dir).Forget(reach.OwnerOf(id)))
}

// Need is what a first copy takes.
type Need struct {
	Objects, Bytes int64
	HeldBytes      int64 // of Bytes: locked beyond the usual time
	AtFriend       int64 // the bytes that count against a friend's offer
}

// Estimate reads the ledger, and returns what a copy of the vault takes now.
func Estimate(ctx context.Context, c Config) (n Need, _ error) {
	source := &vaultSource{config: c}
	defer source.close()
	p, err := source.Plan(ctx)
	if p == nil {
		return n, fmt.Errorf("%w: %w", ErrVault, err)
	}
	for _, s := range p.Segments {
		if n.Bytes += s.size(); !s.Held.IsZero() {
			n.HeldBytes += s.size()
		}
	}
	n.AtFriend = newInventory(c.Profile.Vault).costOf(p.Segments, slices.Concat(p.chains()...), friendrpc.Overhead)
	n.Objects = int64(p.wanted().count())
	return n, nil
}
