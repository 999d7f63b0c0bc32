package bucketloss

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/health/lossalarm"
	"holdfast/snapshot/dblog"
)

// LogWrites follows the last write to each bucket of a database's log. It reads apart from the search for losses, which
// a large table can hold up for minutes. The zero value has seen nothing. It is for one goroutine.
type LogWrites struct {
	seen tablestore.Version
	last map[string]lossalarm.LastWrite // by bucket
}

// Look returns the last writes by the names of the databases. A record that is dated after now counts as written now.
func (w *LogWrites) Look(ctx context.Context, s *tablestore.Store, now time.Time) (map[string]lossalarm.LastWrite, error) {
	changed, version, err := w.changes(ctx, s)
	if err != nil {
		return nil, err
	}
	if w.last == nil {
		w.last = map[string]lossalarm.LastWrite{}
	}
	for name, keys := range changed {
		err := w.read(ctx, s, name, keys, now)
		if errors.Is(err, bucket.ErrNoBucket) { // that is a sudden loss
			delete(w.last, name)
		} else if err != nil {
			return nil, err
		}
	}
	w.seen = version
	all := map[string]lossalarm.LastWrite{}
	for name, last := range w.last {
		database, _ := dblog.DatabaseOf(name)
		all[database] = last
	}
	return all, nil
}

// changes returns the keys to read in each bucket of a log. Nil keys stand for all.
func (w *LogWrites) changes(ctx context.Context, s *tablestore.Store) (map[string]map[string]bool, tablestore.Version, error) {
	changed := map[string]map[string]bool{}
	version, known := s.Changed(w.seen, func(key []byte) {
		e := bucket.EffectOf(key)
		if !isLog(e.Bucket) {
			return
		}
		keys, isListed := changed[e.Bucket]
		if !isListed {
			keys = map[string]bool{}
		}
		if e.Any || len(keys) >= mostChanged {
			keys = nil
		}
		if keys != nil && e.Key != "" {
			keys[e.Key] = true
		}
		changed[e.Bucket] = keys
	})
	if known {
		return changed, version, nil
	}
	for name := range maps.Keys(w.last) {
		changed[name] = nil
	}
	prefix := dblog.Bucket("")
	for b, err := range bucket.All(tablestore.Paged(ctx, s), prefix) {
		if err != nil {
			return nil, version, err
		}
		if !strings.HasPrefix(b.Name, prefix) {
			break
		}
		if isLog(b.Name) {
			changed[b.Name] = nil
		}
	}
	return changed, version, nil
}

func (w *LogWrites) read(ctx context.Context, r table.Reader, name string, keys map[string]bool, now time.Time) error {
	last, isKnown := w.last[name]
	err := bucket.View(ctx, r, name, func(b *bucket.Bucket) error {
		if !isKnown {
			last = lossalarm.LastWrite{Time: earlier(b.Created, now), IsEmpty: true}
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = eachRecord(ctx, r, name, keys, func(o *bucket.Object) {
		if written := earlier(o.Modified, now); last.IsEmpty || written.After(last.Time) {
			last = lossalarm.LastWrite{Time: written}
		}
	})
	if err == nil {
		w.last[name] = last
	}
	return err
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}
