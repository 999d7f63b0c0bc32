//go:build slow

package bucketpast

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
)

func TestARewindFinishesWhileOneHolderHangs(t *testing.T) {
	for i := range 12 {
		node, undo, hangsAt := i%4, i%2 == i/4%2, []string{"the harm", "the start", "the plan"}[i/4]
		t.Run(fmt.Sprintf("node %d from %s on", node, hangsAt), func(t *testing.T) {
			inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
				hang := func(moment string) {
					if moment == hangsAt {
						w.memory.Nodes[node].Set(memvault.Hung)
					}
				}
				defer w.memory.Nodes[node].Set(memvault.Up)
				w.put("a", "old")
				r := w.during(func() { hang("the harm"); w.remove("a") })
				if !undo {
					r = Rewinding{Bucket: shop, To: r.Undo.Since}
				}
				r.Planned = func(Plan) { hang("the plan") }
				hang("the start")
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
				defer cancel()
				_, err := w.Rewind(ctx, r)
				w.check(err)
				w.shows(w.store, "a=old")
			})
		})
	}
}

func TestARewindOutlastsAStallBesideAHungHolder(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("a", "old")
		r := w.during(func() { w.remove("a") })
		w.memory.Nodes[0].Set(memvault.Hung)
		defer w.memory.Nodes[0].Set(memvault.Up)
		w.Intercept(func(method string, _ bool) error { return map[string]error{"Commit": table.ErrUnavailable}[method] })
		defer w.Intercept(nil)
		w.rewind(r)
		w.shows(w.store, "a=old")
	})
}

func TestAPrefixComesBackWhileACommitAndHoldersHang(t *testing.T) {
	for i := range 8 {
		node, undo := i%4, i < 4
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			w.put("1/a", "old")
			w.put("2/a", "other")
			w.put("2/b", "other")
			r := w.during(func() { w.remove("1/a") })
			if !undo {
				r = Rewinding{To: r.Undo.Since}
			}
			gate := make(chan struct{})
			w.Intercept(func(method string, _ bool) error {
				if method == "Commit" {
					<-gate
				}
				return nil
			})
			var committing sync.WaitGroup
			committing.Go(w.commit)
			synctest.Wait()
			hung, second := w.memory.Nodes[node], w.memory.Nodes[(node+1)%4]
			hung.Set(memvault.Hung)
			r.Prefix, r.Planned = "1/", func(Plan) {
				second.Set(memvault.Hung)
				time.AfterFunc(time.Minute, func() { second.Set(memvault.Up) })
			}
			p := w.rewind(r)
			w.shows(w.store, "1/a=old 2/a=other 2/b=other")
			w.rewind(Rewinding{Prefix: "1/", To: p.Began})
			w.shows(w.store, "2/a=other 2/b=other")
			hung.Set(memvault.Up)
			close(gate)
			committing.Wait()
		})
	}
}
