//go:build slow

package bucketpast

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/vault/deletion/longpast"
)

// watched is a world whose commits may refer to nothing.
type watched struct {
	*world
	hollow bool
}

func (w *watched) Referred(_ context.Context, commit ident.CID) (map[ident.CID]bool, error) {
	referred := map[ident.CID]bool{}
	for _, e := range w.memory.Entries() {
		for _, segment := range e.Segments() {
			referred[segment] = referred[segment] || e.Entry == commit && !w.hollow
		}
	}
	return referred, nil
}

func TestATrusteeChecksTheMonthsHold(t *testing.T) {
	for name, c := range map[string]struct {
		writer func(w *watched, look func() string) // at the start of a month
		want   string
	}{
		"honest":           {func(w *watched, _ func() string) { w.upkeep(); w.remove("a") }, ""},
		"busy at midnight": {func(w *watched, _ func() string) { w.remove("a"); w.upkeep() }, ""},
		"no hold":          {func(w *watched, _ func() string) { w.commit() }, "overdue"},
		"turned off":       {func(w *watched, _ func() string) { w.rule = longpast.Rule{} }, "now it is off"},
		"hollow":           {func(w *watched, _ func() string) { w.hollow = true; w.upkeep() }, "does not cover"},
		"short hold": {func(w *watched, _ func() string) {
			c, err := w.store.Commit(w.t.Context())
			w.check(errors.Join(err, w.Hold(w.t.Context(), c.Entry, w.Now().Add(90*day), false)))
		}, "overdue"},
		"deletes first": {func(w *watched, look func() string) {
			w.skip(time.Hour)
			look()
			w.remove("a")
			c, err := w.store.Commit(w.t.Context()) // an honest writer would hold the opening state
			w.check(errors.Join(err, w.Hold(w.t.Context(), c.Entry, longpast.Term(w.rule.Monthly).End(c.Time), false)))
		}, "1 of 3 sampled"},
	} {
		t.Run(name, func(t *testing.T) {
			withLongPast(t, func(t *testing.T, w *world) {
				w.put("first name", "1")
				w.put("b", "2")
				w.upkeep()
				w.skip(day)
				reader, err := tablestore.Open(t.Context(), tablestore.Config{Ledger: w, Dir: t.TempDir()})
				w.check(err)
				defer reader.Close(context.Background())
				v := &watched{world: w}
				file := filepath.Join(t.TempDir(), "book")
				look := func() (said string) {
					time.Sleep(12 * time.Second) // of synthetic time, in which the reader follows
					found, err := Trustee{Store: reader, Vault: v, File: file}.Look(t.Context())
					w.check(err)
					for _, c := range found {
						said += c.Subject
					}
					return said
				}
				if said := look(); said != "" {
					t.Fatal(said)
				}
				w.put("a", "1") // a new name takes nothing out of the sample
				w.remove("first name")
				w.commit()
				w.nextMonth(0)
				c.writer(v, look)
				w.skip(2 * day)
				if said := look(); !strings.Contains(said, c.want) || c.want == "" && said != "" {
					t.Fatalf("the trustee is told %q, want %q", said, c.want)
				}
				_, err = longpast.ChangeBook(t.Context(), file, func(b *longpast.Book) { b.Accept(w.rule) })
				if said := look(); err != nil || said != "" {
					t.Errorf("after accepting: %q, %v", said, err)
				}
			})
		})
	}
}
