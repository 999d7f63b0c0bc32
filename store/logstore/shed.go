package logstore

import (
	"context"
	"errors"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/store/logs"
)

// This file holds how a full disk gets the room to close its logs. A shed log is not covered: it is listed, read and
// closed as before, from the shard of its first closing.
//
// SPEC: A seat that lacks the room for a close may delete the file of a closed log earlier, and then keeps that shard as
// it keeps a stub's.

// Shed deletes the file of a log if the shard of its first closing has the same bytes. The caller keeps that shard on
// the shelf meanwhile; afterwards HasStub does.
func (s *Store) Shed(ctx context.Context, c Closing) error {
	return s.change(c.Shard.Vault, c.Log, func(l *lane, e *entry) error {
		if e.closingOn(c.Shard) != 0 || e.inShard() || e.name.Copy != 0 {
			return nil
		}
		if same, err := l.equalsShard(ctx, e, c); err != nil || !same {
			return err
		}
		if err := l.mark(l.path(shedName(e.name))); err != nil {
			return unwritable(err)
		}
		if err := linkguard.Remove(l.path(e.fileName())); err != nil {
			return errors.Join(err, l.remove(shedName(e.name)))
		}
		to := *e
		to.shed = true
		l.set(e, to)
		return nil
	})
}

func (l *lane) equalsShard(ctx context.Context, e *entry, c Closing) (bool, error) {
	log, err := l.open(ctx, e)
	if err != nil {
		return false, err
	}
	defer log.Close()
	shard, err := l.store.OpenShard(ctx, c.Shard)
	if err != nil {
		return false, err
	}
	defer shard.Close()
	return Equal(log.Section(0, log.Size), shard.Section(0, shard.Size), log.Size)
}

// inShard reports whether the log's own file is gone, and its bytes are those of the first closing's shard.
func (e *entry) inShard() bool { return e.covered() || e.shed }

const shedPrefix = "shed."

// shedName is the marker that keeps the closings of a log without a file across a restart.
func shedName(n logs.Name) string { return shedPrefix + n.String() }

func parseShed(lane ident.PublicKey, name string) (logs.Name, bool) {
	rest, found := strings.CutPrefix(name, shedPrefix)
	n, ok := logs.ParseName(lane, rest)
	return n, found && ok
}
