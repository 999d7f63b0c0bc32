package shardserver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"holdfast/internal/ident"
	"holdfast/node/book"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/diskshare"
	"holdfast/store/logs"
	"holdfast/store/logstore"
)

// closing is one request to make a shard of a log.
type closing struct {
	logs.Closing
	log     logs.Name
	key     store.Key
	rowSize int64
}

// CloseLog implements shardrpc.LogSession.
func (s *session) CloseLog(ctx context.Context, n logs.Name, request logs.Closing) error {
	key := s.key(shardrpc.Ref{Segment: ident.SumDagCBOR(request.Descriptor), Index: request.Index})
	d, err := key.Describes(request.Descriptor)
	if err != nil {
		return err
	}
	c := closing{request, n, key, d.RowSize()}
	return s.writesLogs(ctx, func(p *volume.Stores) error {
		// SPEC: A log of another lane is closed only after its epoch was fenced at this node
		if n.Lane != s.peer && n.Copy == 0 && n.Epoch > p.Logs.Fenced(s.vault, n.Lane) {
			return fmt.Errorf("%w: the log is another device's, and its epoch has not ended here", shardrpc.ErrForbidden)
		}
		if s.Policy.Evicted(s.vault) {
			return logs.ErrLeaving
		}
		if err := notErased(p, key); err != nil {
			return err
		}
		first, undo := p.Logs.Exempt(s.vault, n)
		release, err := s.reserveForClose(ctx, p, c, first)
		if err != nil {
			undo()
			return err
		}
		defer release()
		stored, err := s.closeLog(diskshare.For(ctx, purposeOfClose(first)), p, c)
		if !stored {
			undo()
		}
		if err == nil && s.OnClosed != nil {
			s.OnClosed(s.vault)
		}
		return err
	})
}

// reserveForClose lets a full or leaving node make the shard without which its log would stay for ever.
//
// SPEC: The first close of a log is exempt from quotas, drains and admission.
func (s *session) reserveForClose(ctx context.Context, p *volume.Stores, c closing, first bool) (release func(), err error) {
	r, known, err := p.Book.Get(c.key)
	switch {
	case err != nil:
		return nil, err
	case first, known && r.Device == s.peer:
		return p.Book.Reserve(book.Account{Vault: s.vault, Device: s.peer}, c.rowSize, 0, 0)
	case !s.admitted || !s.Policy.TakesShards():
		return nil, logs.ErrLeaving
	}
	return s.reserve(logs.MarkFreeing(ctx), p, c.key, c.rowSize, diskshare.Append) // no deletion counts without its commit
}

// closeLog stores the shard, and notes it if it begins with the whole log.
func (s *session) closeLog(ctx context.Context, p *volume.Stores, c closing) (stored bool, err error) {
	log, err := p.Logs.Open(ctx, s.vault, c.log)
	if errors.Is(err, logs.ErrNotFound) {
		return s.shelveAgain(ctx, p, c, nil, err)
	}
	if err != nil {
		return false, err
	}
	defer log.Close()
	switch {
	case c.Size > log.Size:
		err = logs.ErrNotFound
	case c.Size+int64(len(c.Suffix)) != c.rowSize:
		err = shardrpc.ErrMismatch
	default:
		prefix, done := p.Logs.Prefix(log, c.Size)
		inPlace := logs.WithLink(ctx, p.Logs.InPlace(s.vault, c.log, c.Closing))
		err = s.shelve(inPlace, p, c.row(io.MultiReader(prefix, bytes.NewReader(c.Suffix))))
		done()
	}
	if err == nil && c.Size == log.Size {
		return true, p.Logs.Close(logstore.Closing{Log: c.log, Shard: c.key}, log.Size)
	}
	if err == nil && log.Size > c.rowSize {
		return true, nil
	}
	return s.shelveAgain(ctx, p, c, &log, err)
}

// shelveAgain is for a shard that may be here although the log alone has not made it, or not all of the log.
// It records the nonce as a put does, and compares the log, if there is one. Without the shard it returns cause.
func (s *session) shelveAgain(ctx context.Context, p *volume.Stores, c closing, log *logstore.Reader, cause error) (stored bool, err error) {
	shard, err := p.Logs.OpenShard(ctx, c.key)
	if err != nil {
		return cause == nil, cmp.Or(cause, err)
	}
	defer shard.Close()
	if cause != nil {
		if err := s.shelve(ctx, p, c.row(shard.Section(0, shard.Size))); err != nil {
			return false, err
		}
	}
	if log == nil {
		return true, nil
	}
	whole, err := logstore.Equal(log.Section(0, log.Size), shard.Section(0, shard.Size), log.Size)
	if err != nil || !whole {
		return true, err
	}
	return true, p.Logs.Close(logstore.Closing{Log: c.log, Shard: c.key}, log.Size)
}

func (c closing) row(r io.Reader) arrival {
	return arrival{key: c.key, nonce: c.Nonce, descriptor: c.Descriptor, size: c.rowSize, row: r}
}
