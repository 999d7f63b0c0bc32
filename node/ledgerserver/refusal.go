package ledgerserver

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskfault"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/store"
)

// use is Volume.Use in the words of the ledger protocol. The vault is the one that f is about, if any.
func (l *Server) use(ctx context.Context, vault ident.CID, f func(p *volume.Stores) error) error {
	err := l.Volume.Use(ctx, f)
	if errors.Is(err, ledger.ErrBehind) && !errors.Is(err, member.ErrNoSeat) {
		l.behind(vault)
	}
	if l.OnDiskError != nil && diskfault.Of(err).IsBroken() {
		l.OnDiskError(ctx, err)
	}
	return refusal(err)
}

// behind reports that this member was shown what it cannot follow in a vault.
func (l *Server) behind(vault ident.CID) {
	if l.OnBehindIn != nil {
		l.OnBehindIn(vault)
		return
	}
	l.OnBehind()
}

// refusal turns what the store of a member says into what the protocol knows.
func refusal(err error) error {
	var at *member.StateError
	if errors.As(err, &at) {
		return &ledgerrpc.HeadError{
			Err: translate(at.Err), Height: at.Head.Height, Entry: at.Head.Entry, Lock: at.Head.Lock, Floor: at.Head.Floor,
		}
	}
	return translate(err)
}

// translate finds the protocol's name for an error; package ledger's are the
// protocol's own.
func translate(err error) error {
	for _, pair := range [][2]error{
		{store.ErrPaused, ledgerrpc.ErrPaused},
		{member.ErrGone, ledgerrpc.ErrPaused},
		{member.ErrForgotten, ledgerrpc.ErrForgotten},
		{member.ErrUnknownVault, ledgerrpc.ErrUnknownVault},
		{member.ErrUnknownEntry, ledgerrpc.ErrUnknownEntry},
		{member.ErrLocked, ledgerrpc.ErrLocked},
		{member.ErrCorrupt, ledgerrpc.ErrCorrupt},
	} {
		if errors.Is(err, pair[0]) {
			return fmt.Errorf("%w (%w)", pair[1], err)
		}
	}
	if errors.Is(err, member.ErrFull) {
		return fullError{err}
	}
	return err
}

// fullError is ledgerrpc.ErrFull in the words of its cause alone: a refusal's text is cut, and its advice
// stands last.
type fullError struct{ error }

func (e fullError) Unwrap() []error { return []error{ledgerrpc.ErrFull, e.error} }

// query returns what f reads or signs, provided that the volume is still there afterwards: a vote
// whose lock was stored on a volume that has gone must not be given out.
func query[T any](ctx context.Context, l *Server, vault ident.CID, f func(p *volume.Stores) (T, error)) (T, error) {
	var out, none T
	err := l.use(ctx, vault, func(p *volume.Stores) (err error) {
		out, err = f(p)
		return err
	})
	if err != nil {
		return none, err
	}
	return out, nil
}
