//go:build slow

package scenario

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/internal/dev/effort"
	"holdfast/snapshot/dblog"
)

// logStory sends a log of PostgreSQL, whose files have 1 MiB.
type logStory struct {
	*bucketStory
	last dblog.Record
	sent []dblog.Object
	log  []byte
}

const logSegment = 1 << 20

func (s *logStory) putRecord(key string, body []byte) {
	s.again(func(ctx context.Context) error {
		return bucket.PutMany(ctx, s.store, dblog.Bucket("postgresql"), []bucket.Item{{Key: key, Content: body}})
	})
}

// send appends bytes to the log in a new second. It returns that second, and the log's length.
func (s *logStory) send(size int) (second time.Time, length int) {
	wait(s.t, "the next second", func() bool { return time.Now().Unix() > s.last.First })
	r := s.last
	r.Start = r.End()
	r.Data = s.random(size)
	r.Pieces = nil
	for rest := int64(size); rest > 0; {
		piece := dblog.Piece{At: r.End(), Length: min(rest, logSegment-r.End().Offset)}
		r.Pieces = append(r.Pieces, piece)
		rest -= piece.Length
	}
	r.First = time.Now().Unix()
	r.Since = r.First
	r.Marks = []dblog.Position{r.End()}
	o, err := dblog.Encode(r)
	must(s.t, err)
	s.putRecord(o.Key, o.Body)
	r.Prev = o.Link()
	s.last = r
	s.sent = append(s.sent, o)
	s.log = append(s.log, r.Data...)
	return time.Unix(r.First, 0), len(s.log)
}

// The chain crosses a commit and a take-over, and ends in an open log. A rogue has overwritten its first record.
func TestRescueReaderCutsALog(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	r := bucketRuins{T: t, dir: t.TempDir()}
	s := &logStory{bucketStory: newBucketStory(t, r.dir)}
	server := dblog.Server{Product: dblog.PostgreSQL, Major: "18", ID: "7/1", SegmentSize: logSegment}
	start := server.AtLSN(1, 3*logSegment)
	s.last = dblog.Record{Host: "db1", Server: server, Start: start, Base: dblog.Base{Snapshot: "84d70cfc", FirstFile: start.File}}

	s.open("office", tablestore.Config{})
	first, atFirst := s.send(5000)
	s.commit()
	s.send(logSegment)
	s.putRecord(s.sent[0].Key, []byte("junk"))
	s.kill()
	s.open("gateway", tablestore.Config{Owner: s.kit.Entropy.OwnerKey()})
	good, atGood := s.send(700)
	last, atLast := s.send(900)
	wait(t, "all rows", func() bool { return len(s.store.Stats().Behind) == 0 })
	s.kill()
	must(t, s.net.Down(t.Context()))

	r = r.on(2, 3, 4)
	cuts := func(code, length int, second time.Time, flags ...string) {
		t.Helper()
		target := filepath.Join(t.TempDir(), "wal")
		said := r.rescue(code, append([]string{"extract-log", "postgresql", target}, flags...)...)
		wantText(t, said, "postgresql 18 up to "+second.UTC().Format(time.DateTime), "its base is snapshot 84d70cfc")
		want := append(s.log[:length:length], make([]byte, logSegment-length%logSegment)...)
		for at := start; len(want) > 0; at = server.NextFile(at) {
			wantFile(t, filepath.Join(target, at.File), want[:logSegment])
			want = want[logSegment:]
		}
		if files, err := os.ReadDir(target); len(files) != length/logSegment+1 {
			t.Errorf("the cut has the files %v (%v)", files, err)
		}
	}
	cuts(0, atFirst, first, "--at", first.Format(time.RFC3339))
	cuts(0, atGood, good, "--at", good.Format(time.RFC3339), "--host", "db1")
	cuts(0, atLast, last)
	cuts(1, atLast, last, "--at", last.Add(time.Hour).Format(time.RFC3339))
	wantText(t, r.rescue(1, "extract-log", "postgresql", t.TempDir(), "--at", first.Add(-time.Second).Format(time.RFC3339)), "no second up to that time")
}
