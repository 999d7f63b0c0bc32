//go:build slow

package bucketloss

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
)

const (
	ordersLog = "holdfast-log-orders"
	dailyRule = `<LifecycleConfiguration><Rule><Status>Enabled</Status><Expiration><Days>1</Days></Expiration>` +
		`<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>`
)

func (p *platform) makeLog() {
	p.update(func(tx table.Tx) error {
		e, err := bucket.Create(tx, ordersLog, bucket.Settings{Versioning: bucket.Versioned})
		if err == nil {
			e.SetDocument(bucket.Lifecycle, []byte(dailyRule))
		}
		return err
	})
}

func (p *platform) sendRecords(prefix string, n int) {
	var items []bucket.Item
	for i := range n {
		items = append(items, bucket.Item{Key: fmt.Sprint(prefix, i), Content: fmt.Append(nil, "record", prefix, i)})
	}
	p.check(bucket.PutMany(p.t.Context(), p.writer, ordersLog, items))
}

func (p *platform) deleteRecord(key string) {
	p.check(bucket.Update(p.t.Context(), p.writer, ordersLog, func(e *bucket.Editor) error {
		_, err := e.Delete(bucket.Deletion{Key: key})
		return err
	}))
}

// logAlarms returns what the writer's watch and the trustee have found.
func (p *platform) logAlarms(w *Watch) (all []concern.Concern) {
	p.pass(5 * time.Second)
	book, err := w.Look(p.t.Context())
	p.check(err)
	own, err := lossalarm.ReadTrusteeBook(filepath.Join(p.dir, "book"))
	p.check(err)
	return append(lossalarm.OfBuckets(book), own.Concerns()...)
}

func TestALogLosesNoYoungRecordUnnoticed(t *testing.T) {
	for name, c := range map[string]struct {
		harm func(*platform)
		want string
	}{
		"one of many": {func(p *platform) { p.deleteRecord("b7") }, "had 1 record of the last day's log deleted"},
		"the bucket": {func(p *platform) {
			p.update(func(tx table.Tx) error { tx.Delete(append(bucket.Prefix(ordersLog), 1)); return nil })
		}, "had 300 records"},
	} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, restarts), func(t *testing.T) {
				onPlatform(t, func(p *platform) {
					w := New(p.writer, p)
					p.makeLog()
					p.sendRecords("a", 100)
					p.logAlarms(w)
					p.sendRecords("b", 200)
					p.sendRecords("a", 3) // the service repeats a record whose answer it has missed
					if all := p.logAlarms(w); len(all) > 0 {
						p.t.Fatalf("before the harm: %v", all)
					}
					if restarts {
						p.stop()
						w.Close(p.t.Context())
						w = New(p.writer, p)
					}
					c.harm(p)
					if restarts {
						p.start()
					}
					all := p.logAlarms(w)
					isWrong := func(one concern.Concern) bool {
						return !strings.Contains(one.Subject, c.want) || strings.Contains(one.Next, "rewind")
					}
					if len(all) != 2 || slices.ContainsFunc(all, isWrong) {
						p.t.Errorf("the alarms are %v", all)
					}
				})
			})
		}
	}
}

func TestTheExpiryOfALogIsNoLossButItsEndIs(t *testing.T) {
	onPlatform(t, func(p *platform) {
		w := New(p.writer, p)
		p.makeLog()
		p.sendRecords("a", 100)
		p.logAlarms(w)
		for day := range 5 {
			p.stop() // its clock jumps with the writer's
			p.trusteeSkew = time.Duration(p.skew.Add(int64(24 * time.Hour)))
			_, err := w.Expire(p.t.Context(), p.Now())
			p.check(err)
			p.start()
			if all := p.logAlarms(w); len(all) > 0 {
				p.t.Fatalf("on day %d: %v", day+1, all)
			}
		}
		p.check(bucket.Update(p.t.Context(), p.writer, ordersLog, func(e *bucket.Editor) error {
			_, err := e.Remove() // it fails unless all has expired
			return err
		}))
		all := p.logAlarms(w)
		if len(all) != 2 || !strings.Contains(all[0].Subject, "was deleted") || all[0].Subject != all[1].Subject {
			p.t.Errorf("the alarms are %v", all)
		}
	})
}

func TestOnlyARecordIsAWriteToALog(t *testing.T) {
	onPlatform(t, func(p *platform) {
		var writes LogWrites
		look := func() lossalarm.LastWrite {
			p.pass(3 * time.Second)
			all, err := writes.Look(p.t.Context(), p.reader, time.Now())
			p.check(err)
			return all["orders"]
		}
		if last := look(); !last.Time.IsZero() {
			p.t.Errorf("without a bucket: %+v", last)
		}
		p.makeLog()
		if last := look(); !last.IsEmpty || time.Since(last.Time) > 4*time.Second {
			p.t.Errorf("without a record: %+v", last)
		}
		p.sendRecords("a", 2)
		first := look()
		p.deleteRecord("a0")
		p.fill("other/", "good", 1)
		if last := look(); first.IsEmpty || last != first {
			p.t.Errorf("a deletion has moved %+v to %+v", first, last)
		}
		writes = LogWrites{}
		if last := look(); last != first {
			p.t.Errorf("a restart has moved %+v to %+v", first, last)
		}
		p.skew.Add(int64(time.Hour))
		p.sendRecords("future", 1)
		if last := look(); !last.Time.Equal(time.Now()) {
			p.t.Errorf("a record of the future counts as of %v", last.Time)
		}
	})
}
