package logship

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/app/dbsession"
	"holdfast/snapshot/dblog"
)

const (
	// promptly is how soon after a whole second an answer must come to be the mark of the second before.
	promptly = 250 * time.Millisecond
	// sessionTime limits a session, since a server that shuts down may wait for it.
	sessionTime = time.Minute

	afterFailure = 2 * time.Second
	onStandby    = 10 * time.Second
)

func (f *follower) takeMarks(ctx context.Context) {
	for ctx.Err() == nil {
		isStandby, err := f.followSession(ctx)
		if ctx.Err() != nil {
			return
		}
		f.setFault(askingServer, err)
		switch {
		case err != nil:
			pause(ctx, afterFailure)
		case isStandby:
			pause(ctx, onStandby)
		}
	}
}

// followSession takes marks for as long as one session may last.
func (f *follower) followSession(ctx context.Context) (isStandby bool, _ error) {
	s, err := f.open(ctx)
	if err != nil {
		return false, err
	}
	defer s.Close()
	f.setServer(s)
	if s.IsStandby() {
		return true, nil
	}
	if err := s.CheckLog(ctx); err != nil {
		if errors.Is(err, dbsession.ErrUnfit) {
			f.beginChain(nil)
		}
		return false, err
	}
	var late *answer
	began := time.Now()
	for isFirst := true; time.Since(began) < sessionTime; isFirst = false {
		now := f.now()
		if !pause(ctx, now.Truncate(time.Second).Add(time.Second).Sub(now)) {
			return false, nil
		}
		a, err := f.ask(ctx, s, isFirst)
		if err != nil {
			return false, err
		}
		f.setFault(askingServer, nil)
		// A late answer lacks the end of its second, so it counts only if that second gets no other.
		if late != nil && late.second < a.second {
			f.addMark(*late)
		}
		late = nil
		if a.isLate {
			late = &a
		} else {
			f.addMark(a)
		}
	}
	return false, nil
}

// answer is a position that belongs to a chain.
type answer struct {
	chain  *chain
	at     dblog.Position
	base   dblog.Base
	second int64
	isLate bool
}

// ask returns the server's position, in the present chain or in a new one. Only between two sessions can the server
// have become another.
func (f *follower) ask(ctx context.Context, s session, isFirst bool) (answer, error) {
	note := readNote(f.Dir) // before the question, so that the position is behind the base's end
	at, err := s.Position(ctx)
	if err != nil {
		return answer{}, err
	}
	now := f.now()
	c, err := f.chainAt(s, at, isFirst)
	if err != nil {
		return answer{}, fmt.Errorf("read the log at the server's position (log.folder): %w", err)
	}
	base, err := f.nameBase(c, note, at)
	if err != nil {
		return answer{}, err
	}
	second := now.Add(-promptly).Unix()
	return answer{c, at, base, second, second == now.Unix()}, nil
}

// chainAt returns the chain that goes on to a position, and begins a new one after a break.
func (f *follower) chainAt(s session, at dblog.Position, isFirst bool) (*chain, error) {
	f.mu.Lock()
	c := f.chain
	var known chain
	if c != nil {
		known = *c
	}
	f.mu.Unlock()
	if c != nil && at == known.newest && !isFirst {
		return c, nil
	}

	// A folder that lacks the present position is the wrong one, or is away. That is no reason to give up the chain.
	files := logFiles{f.Folder, s.Server()}
	if s.Server().Product == dblog.PostgreSQL {
		if err := files.checkPage(at, s.PageSize()); err != nil {
			return nil, err
		}
	}
	p, err := files.probeBefore(at)
	if err != nil {
		return nil, err
	}
	err = known.checkGoesOn(files, at)
	if errors.Is(err, errChanged) {
		return f.beginChain(newChain(s.Server(), at, p)), nil
	}
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	c.newest = at
	c.newestProbe = p
	return c, nil
}

// checkGoesOn returns errChanged unless the log up to a position continues the chain's.
func (c *chain) checkGoesOn(files logFiles, at dblog.Position) error {
	if c.Server != files.server || at.Compare(c.newest) < 0 {
		return errChanged
	}
	if err := files.verify(c.newestProbe); err != nil {
		return err
	}
	if c.Server.Product == dblog.PostgreSQL {
		return nil
	}
	return files.checkClosed(c.newest, at)
}

// beginChain with nil only ends the present chain.
func (f *follower) beginChain(c *chain) *chain {
	f.mu.Lock()
	f.chain = c
	f.mu.Unlock()
	f.savePlace() // a base's job reads the chain's ID there
	return c
}

// nameBase returns the base of the chain's next mark.
//
// SPEC: The service names the base once its snapshot is final, if the chain is the same as before that switch.
func (f *follower) nameBase(c *chain, note baseNote, at dblog.Position) (dblog.Base, error) {
	if !note.isFor(c) || note.Base == c.Base {
		return c.Base, nil
	}
	err := errChanged
	if at.Compare(note.End) >= 0 {
		err = logFiles{f.Folder, c.Server}.verify(note.Probe)
	}
	if errors.Is(err, errChanged) { // it is the base of another history
		return c.Base, save(f.Dir, noteFile, baseNote{})
	}
	if err != nil {
		return dblog.Base{}, err
	}
	f.mu.Lock()
	c.Base = note.Base
	f.mu.Unlock()
	f.savePlace()
	return note.Base, nil
}

func (f *follower) addMark(a answer) {
	f.mu.Lock()
	a.chain.add(a.second, a.at, a.base)
	f.mu.Unlock()
	select {
	case f.marked <- struct{}{}:
	default:
	}
}
