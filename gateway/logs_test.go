package gateway

import (
	"crypto/sha256"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/gateway/logbucket"
	"holdfast/health/lossalarm"
	"holdfast/snapshot/dblog"
)

func TestWhenALogIsSilent(t *testing.T) {
	now := time.Now()
	ago := func(d time.Duration) map[string]lossalarm.LastWrite {
		return map[string]lossalarm.LastWrite{"orders": {Time: now.Add(-d)}}
	}
	for name, c := range map[string]struct {
		last, stood map[string]lossalarm.LastWrite
		mayRaise    bool
		want        map[string]lossalarm.LastWrite
	}{
		"not yet":                  {ago(299 * time.Second), nil, true, nil},
		"after five minutes":       {ago(5 * time.Minute), nil, true, ago(5 * time.Minute)},
		"just after the start":     {ago(time.Hour), nil, false, nil},
		"across a restart":         {ago(time.Hour), ago(time.Hour), false, ago(time.Hour)},
		"its records have expired": {ago(900 * time.Hour), ago(90 * time.Hour), true, ago(90 * time.Hour)},
		"a record has come":        {ago(time.Second), ago(time.Hour), false, nil},
		"the bucket has gone":      {nil, ago(time.Hour), true, nil},
	} {
		if got := silencesAmong(c.last, c.stood, now, c.mayRaise); len(got) != len(c.want) || got["orders"] != c.want["orders"] {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// checkLog sends a record as the service does, and lets its bucket fall silent.
func checkLog(t *testing.T, g *Gateway) {
	ctx := t.Context()
	key, err := AddLog(ctx, g.cfg, LogRequest{Database: "orders", Quota: 10})
	check(t, err)
	if _, err := AddLog(ctx, g.cfg, LogRequest{Database: "orders"}); !errors.Is(err, accesskeys.ErrExists) {
		t.Errorf("a second key: %v", err)
	}
	if again, err := AddLog(ctx, g.cfg, LogRequest{Database: "orders", Reuse: true}); err != nil || again != key {
		t.Errorf("the same request again: %v", err)
	}
	w, err := logbucket.NewWriter(key)
	check(t, err)
	defer w.Close()
	check(t, w.Check(ctx))
	record := []byte("a record")
	if arrived, err := w.Put(ctx, "first", record, sha256.Sum256(record)); err != nil || time.Since(arrived).Abs() > time.Minute {
		t.Errorf("the record arrived at %v, %v", arrived, err)
	}
	if _, err := w.Put(ctx, "second", record, sha256.Sum256(record)); err == nil || !strings.Contains(err.Error(), "bucket quota") {
		t.Errorf("beyond the quota: %v", err)
	}

	watch := &logWatch{warn: func(text string) { t.Error(text) }}
	own := &Gateway{cfg: g.cfg, board: newBoard(nil, func() {})} // the running one judges by the real time
	own.cfg.Name = "other"
	check(t, os.MkdirAll(own.cfg.Home.VaultDir(own.cfg.Name), 0o700))
	alarms := func(written time.Time) int {
		own.judgeLogs(ctx, watch, map[string]lossalarm.LastWrite{"orders": {Time: written}}, written.Add(dblog.Silence))
		shown, err := lossalarm.OfSilences(own.cfg.Home, own.cfg.Name, time.Now())
		if told := own.board.look(time.Now()).Concerns; err != nil || len(told) != len(shown) {
			t.Errorf("the routes get %v, and status %v, %v", told, shown, err)
		}
		return len(shown)
	}
	written := time.Now()
	before := alarms(written)
	stood, err := lossalarm.AcceptSilence(ctx, own.cfg.Home, own.cfg.Name, "orders", written.Add(-time.Minute))
	if accepted, later := alarms(written), alarms(written.Add(time.Second)); before != 1 || accepted != 0 || later != 1 {
		t.Errorf("alarms: %d at first, %d when accepted, %d after a further record", before, accepted, later)
	}
	if !stood || err != nil {
		t.Errorf("accepting: %v, %v", stood, err)
	}
}
