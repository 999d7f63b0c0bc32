package holdfast

// This file holds how calls of Put share a commit. The call that has the turn opens the session, and then invites
// those that wait. Each reads its own reader, and offers the content if it is small.
//
// The invariant: a call returns an ID only from a commit that has its whole content. A shared commit that fails, or
// that a call misses, decides nothing for a guest: that call waits for the turn again.

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"holdfast/app/backup"
	"holdfast/internal/ident"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
)

const (
	sharedObject = 256 << 10 // the size up to which an object shares a commit
	mostGuests   = 64        // calls that have read ahead for the commit of another
	// guestPatience is how long a commit waits for the readers of its guests.
	guestPatience = 20 * time.Millisecond
)

// put is one call of Put. Only that call changes it, and not while a commit has its offer.
type put struct {
	caller  context.Context // ends a moment before the context of the call
	source  io.Reader
	head    []byte // what was read of the source
	whole   bool   // the source has ended
	alone   bool   // it shares no commit
	isGuest bool   // it counts in Vault.guests
}

// receipt is what a call of Put returns, if its object is stored.
type receipt struct {
	id        ID
	result    Result
	shortfall error
}

// sharedCommit is the turn of one call, to which it has invited others.
type sharedCommit struct {
	offers chan *put     // gets one value from each guest; nil if it has nothing to offer
	done   chan struct{} // is closed when the fields below are set
	stored map[*put]receipt
	isFull bool // the objects did not fit together
}

// put returns when the object is stored, in a turn of its own or as a guest.
func (v *Vault) put(ctx context.Context, p *put) (receipt, error) {
	defer func() {
		if p.isGuest {
			v.guests.Add(-1)
		}
	}()
	for ctx.Err() == nil {
		invitations := v.invitations
		if p.alone {
			invitations = nil
		}
		var r receipt
		var err error
		select {
		case v.turn <- struct{}{}:
			r, err = v.host(ctx, p)
		case c := <-invitations:
			r, err = v.join(ctx, p, c)
		case <-ctx.Done():
		}
		if err != nil || !r.id.IsZero() {
			return r, err
		}
	}
	return receipt{}, ctx.Err()
}

// host stores an object in the turn that the call has taken. Without a receipt or an error, the call tries again.
func (v *Vault) host(ctx context.Context, p *put) (receipt, error) {
	c := &sharedCommit{offers: make(chan *put, mostGuests), done: make(chan struct{})}
	defer func() { <-v.turn }()
	defer close(c.done)
	s, err := v.connect(ctx, toWrite)
	if err != nil {
		return receipt{}, err
	}
	defer s.close()
	all, err := v.gather(ctx, p, c)
	if err != nil {
		return receipt{}, err
	}
	if len(all) == 1 {
		stored, err := v.run(ctx, s, backup.Request{Backup: backuprun.Backup{Name: "object", Stream: p.reader(), Object: true, AllowEmpty: true}})
		if err != nil {
			return receipt{}, err
		}
		return receipt{ID{stored.Snapshot.Object}, resultOf(stored), shortfall(stored)}, nil
	}
	c.stored, err = v.storeTogether(ctx, s, all)
	if c.isFull = errors.Is(explain(ctx, err), ErrFull); c.isFull {
		p.alone = true
		return receipt{}, nil
	}
	return c.stored[p], err
}

// gather returns the calls whose objects the commit is to have, the host first.
func (v *Vault) gather(ctx context.Context, host *put, c *sharedCommit) ([]*put, error) {
	all, invited := []*put{host}, 0
	for room := mostGuests - int(v.guests.Load()); !host.alone && invited < room && v.invite(c); {
		invited++
	}
	if invited == 0 {
		return all, nil
	}
	if err := host.readAhead(ctx); err != nil || host.alone {
		return all, err
	}
	late := time.After(guestPatience)
	for range invited {
		select {
		case guest := <-c.offers:
			if guest != nil {
				all = append(all, guest)
			}
		case <-late:
			return all, nil
		}
	}
	return all, nil
}

// invite reports whether a call was waiting.
func (v *Vault) invite(c *sharedCommit) bool {
	select {
	case v.invitations <- c:
		return true
	default:
		return false
	}
}

// join offers an object to the commit of another call. Without a receipt or an error, the call tries again.
func (v *Vault) join(ctx context.Context, p *put, c *sharedCommit) (receipt, error) {
	if !p.isGuest {
		p.isGuest = true
		v.guests.Add(1)
	}
	if err := p.readAhead(ctx); err != nil || p.alone {
		c.offers <- nil
		return receipt{}, err
	}
	c.offers <- p
	select {
	case <-c.done:
		p.alone = c.isFull
		return c.stored[p], nil
	case <-ctx.Done():
		return receipt{}, ctx.Err()
	}
}

// readAhead reads a small object to its end. A larger one goes alone.
func (p *put) readAhead(ctx context.Context) (err error) {
	if p.whole {
		return nil
	}
	if p.head, err = io.ReadAll(io.LimitReader(untilDone{ctx, p.source}, sharedObject+1)); err != nil {
		return err
	}
	p.whole = len(p.head) <= sharedObject
	p.alone = !p.whole
	if p.caller.Err() != nil { // what has ended it may have cut the source short
		return interruption(p.caller)
	}
	return ctx.Err()
}

// reader gives the whole object.
func (p *put) reader() io.Reader {
	if p.whole {
		return bytes.NewReader(p.head)
	}
	return io.MultiReader(bytes.NewReader(p.head), p.source)
}

type untilDone struct {
	ctx context.Context
	io.Reader
}

func (r untilDone) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}

// storeTogether makes one snapshot of small objects, each under the name of its ID.
func (v *Vault) storeTogether(ctx context.Context, s session, all []*put) (map[*put]receipt, error) {
	var req backup.Request
	ids, named := make([]ID, len(all)), map[ID]bool{}
	for i, p := range all {
		if ids[i] = (ID{ident.SumRaw(p.head)}); !named[ids[i]] {
			named[ids[i]] = true
			open := func() (io.ReadCloser, error) { return io.NopCloser(p.reader()), nil }
			req.Objects = append(req.Objects, archiver.NamedStream{Name: ids[i].String(), Open: open})
		}
	}
	req.AllowEmpty = true
	stored, err := v.run(ctx, s, req)
	if err != nil {
		return nil, err
	}
	receipts, added := map[*put]receipt{}, stored.Snapshot.Stats.Added
	for i, p := range all {
		r := resultOf(stored)
		r.Files, r.Bytes = 1, int64(len(p.head))
		r.Added = min(r.Bytes, added)
		added -= r.Added
		receipts[p] = receipt{ids[i], r, shortfall(stored)}
	}
	return receipts, nil
}
