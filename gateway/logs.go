package gateway

import (
	"context"
	"maps"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
	"holdfast/gateway/bucketvault"
	"holdfast/health/lossalarm"
	"holdfast/internal/bg"
	"holdfast/snapshot/dblog"
)

// This file holds how every gateway watches the buckets of databases' logs.

const (
	logsEvery = 2 * time.Second
	// logGrace lets the services that have waited for this gateway send their records before it raises a new alarm.
	logGrace = time.Minute
)

// logWatch is for one goroutine.
type logWatch struct {
	writes bucketloss.LogWrites
	began  time.Time
	warn   func(string)
}

// watchLogs raises and ends the alarms for silence, and warns before a log's bucket is full.
func (g *Gateway) watchLogs(ctx context.Context, s *bucketvault.Store) error {
	w := &logWatch{began: g.now(), warn: withoutRepeats(g.cfg.Options.Warn)}
	return every(ctx, "watch the logs of databases", logsEvery, func() {
		now := s.Vault.Now()
		until := now
		if g.cfg.ReadOnly || s.Defers() {
			_, followed := s.Followed()
			if followed == 0 { // its table may be old
				return
			}
			until = time.UnixMilli(followed)
		}
		last, err := w.writes.Look(ctx, s.Store, now)
		if err != nil { // a table that cannot be read has its own alarm
			return
		}
		g.judgeLogs(ctx, w, last, until)
		if !g.cfg.ReadOnly {
			g.noteFullLogs(tablestore.Paged(ctx, s), last)
		}
	}, bg.AtOnce())
}

// judgeLogs reports the silences among the last writes up to some time.
func (g *Gateway) judgeLogs(ctx context.Context, w *logWatch, last map[string]lossalarm.LastWrite, until time.Time) {
	known, unread := lossalarm.ReadSilences(g.cfg.Home, g.cfg.Name)
	found := silencesAmong(last, known.Found, until, g.now().Sub(w.began) >= logGrace)
	isSame := func(a, b lossalarm.LastWrite) bool { return a.Time.Equal(b.Time) && a.IsEmpty == b.IsEmpty }
	if unread != nil || !maps.EqualFunc(found, known.Found, isSame) {
		if err := lossalarm.SaveFound(ctx, g.cfg.Home, g.cfg.Name, found); err != nil && ctx.Err() == nil {
			w.warn("a restart may forget which logs of databases are silent: " + err.Error())
		}
	}
	known.Found = found
	g.report(lossalarm.LogSilent, known.Concerns()...)

	awaited := map[string]time.Time{}
	for database, write := range last {
		if !known.IsAccepted(database, write.Time) {
			awaited[database] = write.Time
		}
	}
	g.logs.Store(&awaited)
}

// silencesAmong returns the logs that are silent. One that stood before stands until a later record has arrived.
//
// SPEC: Every gateway, also a trustee's, raises `log_silent` for such a bucket after five minutes without a write.
func silencesAmong(last, stood map[string]lossalarm.LastWrite, until time.Time, mayRaise bool) map[string]lossalarm.LastWrite {
	found := map[string]lossalarm.LastWrite{}
	for database, write := range last {
		before, hasStood := stood[database]
		isLong := until.Sub(write.Time) >= dblog.Silence
		switch {
		case hasStood && !write.Time.After(before.Time): // its last records may have expired since
			found[database] = before
		case isLong && mayRaise, isLong && hasStood:
			found[database] = write
		}
	}
	return found
}

// noteFullLogs counts a log's bucket as refusing once under a fifth of its quota is free. A real refusal would stop the log.
func (g *Gateway) noteFullLogs(v table.View, last map[string]lossalarm.LastWrite) {
	for database := range last {
		name := dblog.Bucket(database)
		if q, err := table.QuotaOf(v, bucket.Prefix(name)); err == nil && q != nil && q.Room() < q.Limit/5 {
			g.refusals.note(name, g.now())
		}
	}
}
