package offsite

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/prose"
	"holdfast/internal/system/atomicfile"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

// This file holds what differs at a friend: the pairing, and what a run learns of his offer.

// ErrNoLine says that this machine has no write key for a friend's space, and was given no line that makes one.
var ErrNoLine = errors.New("this machine has no key for that space, and only a new line gives one")

// clockError is remote.ErrClock in words that fit a friend.
type clockError time.Duration

func (e clockError) Error() string {
	return "the friend's clock and this machine's differ by " + prose.FormatSpan(time.Duration(e).Abs().Round(time.Minute))
}

func (clockError) Unwrap() error { return remote.ErrClock }

// Line is a friend's line. The zero value is none.
type Line struct {
	remote.Line
	Text string // as it was given; a secret
}

// Pairs reports whether the line gives a write key.
func (l Line) Pairs() bool { return l.Text != "" && l.Kind == remote.PairingLine }

// Reads reports whether the line is a key that only reads.
func (l Line) Reads() bool { return l.Text != "" && l.Kind == remote.ReadingLine }

func digestOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:idSize])
}

// IDOf returns the ID of a copy at a friend. It is the same for each address of a space and on each machine,
// so a lost machine's copy is known again.
func IDOf(space remote.Address) string {
	name, _, _ := strings.Cut(space.String(), "@")
	return digestOf(name)
}

// pendingKey returns the file that has a write key from before its line is redeemed until a destination has it.
func pendingKey(h local.Home, space remote.Address) string {
	return filepath.Join(destination.Dir(h), IDOf(space)+".new-key")
}

// Redeem returns the write key of a line that Pairs. It can be repeated, also by Try and after a crash.
func Redeem(ctx context.Context, h local.Home, l Line, kept remote.Credentials) (remote.Credentials, error) {
	return remote.Redeem(ctx, l.Line, pendingKey(h, l.Address), kept, remote.Options{Untried: true})
}

// tryFriend redeems a line, and takes a new address only if the friend answers there.
func (t *Trial) tryFriend(ctx context.Context, a Addition, known []destination.Record) (err error) {
	t.Record.ID, t.Record.Locked = IDOf(a.Address), true
	t.Record.AwayAfter = destination.FriendPatience // a known copy keeps its own
	t.recognize(known, func(r destination.Record) bool { return r.Address.SamePlace(a.Address) })
	if t.name, err = destination.KnownIn(t.c.Home).NameFor(t.Record.Settings, a.Name); err != nil { // before the line is used up
		return err
	}
	key, _ := t.c.Book().Credentials(t.Record) // a new destination has none, and a line replaces a lost one
	isUsed := a.Line.Pairs() && key.IsComplete() && t.Record.Line == digestOf(a.Line.Text)
	if isUsed && !a.Called { // a container gives its line at each start, with an address that may be outdated
		a.Address = t.Record.Address
	}
	switch {
	case a.Line.Pairs() && !isUsed:
		a.Line.Address = a.Address
		if key, err = Redeem(ctx, t.c.Home, a.Line, key); err != nil {
			return err
		}
		t.key, t.Record.Line = key, digestOf(a.Line.Text)
	case !key.IsComplete():
		return ErrNoLine
	case t.Known && a.Address == t.Record.Address && !a.Called:
		return nil
	}
	t.Record.Address = a.Address
	conn, err := t.c.connectWith(a.Address, key, remote.Options{Untried: true})
	if err != nil {
		return err
	}
	defer conn.Close()
	t.Space, err = remote.StateOf(ctx, conn)
	return err
}

// endPairing is called once the destination has its key.
func (t *Trial) endPairing() error {
	if !t.Record.Address.IsFriend() || !t.key.IsComplete() {
		return nil
	}
	return atomicfile.Destroy(pendingKey(t.c.Home, t.Record.Address))
}

// Changed reports whether a known destination gets a new key, and a new address.
func (t *Trial) Changed() (key, address bool) {
	return t.Known && t.key.IsComplete(), t.Known && t.Record.Address != t.before.Address
}

// IsReachedAnew reports whether a known destination gets a new key or a new address.
func (t *Trial) IsReachedAnew() bool {
	key, address := t.Changed()
	return key || address
}

// IsRenamed reports whether a known friend gets another name.
func (t *Trial) IsRenamed() bool { return t.Known && t.Record.FriendName() != t.before.FriendName() }

// updateFriend asks for the state of the space first, so that a run with nothing to send learns of a notice too.
// Under a notice it still heals the vault.
func updateFriend(ctx context.Context, c Config, r *Result, conn remote.Conn, o RunOptions) error {
	var publishing sync.WaitGroup
	publishing.Go(func() { c.publishCalls(ctx, r.Record) })
	space, err := remote.StateOf(ctx, conn)
	publishing.Wait()
	if err != nil {
		return err
	}
	noteAnswer(&r.Record, space)
	c.report(ctx, conn, r.Record)
	reported := r.Space.Wants
	o.found = space.Found
	err = updateAt(ctx, c, r, conn, o)
	if err == nil || IsFull(err) {
		if now, unanswered := remote.StateOf(ctx, conn); unanswered == nil {
			noteSpace(&r.Record, now)
		}
		if r.Space.Wants != reported {
			c.report(ctx, conn, r.Record)
		}
	}
	switch {
	case !r.Ends.IsZero() && !errors.Is(err, ErrVault):
		return fmt.Errorf("%w; the copy is deleted on %s", remote.ErrNotice, r.Ends.Local().Format(time.DateOnly))
	case err == nil && space.Skew.Abs() > remote.MaxSkew: // no lock was due
		return clockError(space.Skew)
	case IsFull(err):
		return fmt.Errorf("%w; %s of %s are used, and this vault's copy takes %s",
			err, prose.FormatSize(r.Space.Used), prose.FormatSize(r.Space.Offer), prose.FormatSize(r.Counted()))
	}
	return err
}

// IsAway reports whether a run has failed because the destination, and not the vault, does not answer.
func IsAway(err error) bool {
	return errors.Is(err, remote.ErrAway) && !errors.Is(err, ErrVault) && !remote.IsAnswered(err)
}

// leavesVerdict reports whether a run's failure says less than the one that is noted. A friend who switches his
// machine off has mended nothing by that, and a copy that he has deleted must not count again. The same holds
// for a failing disk that is unplugged. A disk that is only full still counts while it is away.
//
// An alarm that the friend's answer has raised lasts while the friend is off.
func leavesVerdict(r destination.Record, err error) bool {
	verdicts := []destination.Cause{destination.Gone, destination.Refused, destination.OtherCause}
	isSoundDisk := r.Address.IsFolder() && r.Full
	return !r.Address.IsBucket() && !isSoundDisk && IsAway(err) && slices.Contains(verdicts, r.Failure.Cause)
}
