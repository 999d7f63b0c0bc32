//go:build slow

package restore

import (
	"errors"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

func TestFirstIsNotReadyWithoutWhatABackupMissed(t *testing.T) {
	unread := snapshot.Snapshot{Stats: snapshot.Stats{Unread: 1}, Unread: []snapshot.Unread{{Path: []byte("/db/wal")}}}
	unfinished := catalog.Snapshot{Open: true, Info: snapshot.Snapshot{Partial: true, Paths: [][]byte{[]byte("/db")}}}
	for pattern, lacks := range map[string]bool{"/db": true, "wal": true, "*.sql": true, "/www": false} {
		m, err := Patterns([]string{pattern})
		var ready Ready
		r := New(Source{}, Config{First: []*snapshot.Matcher{m}, Tell: func(e Event) { ready, _ = e.(Ready) }})
		r.passOver(unfinished, ErrUnfinished)
		if err := errors.Join(err, r.early(t.Context(), restorer.Options{}, func(restorer.Options) error { return nil })); err != nil {
			t.Fatal(err)
		}
		if ready.Lacking != lacks || lacks && ready.Usable() {
			t.Errorf("%s beside an unfinished backup: %+v", pattern, ready)
		}
		if restorer.MayLack(unread, "/", restorer.Options{Include: m}) != lacks {
			t.Errorf("%s with an unread file: want %v", pattern, lacks)
		}
	}
}

func TestDeleteIsRefusedWhereOthersWriteToo(t *testing.T) {
	r := New(Source{}, Config{Options: restorer.Options{Delete: true}, First: make([]*snapshot.Matcher, 1)})
	for want, err := range map[error]error{
		ErrDeleteFirst: r.Single(t.Context(), catalog.Snapshot{}, "/", false),
		ErrDeleteHosts: r.Hosts(t.Context(), catalog.AllHosts{}),
	} {
		if !errors.Is(err, want) || !errors.Is(err, restorer.ErrDeleteUnsafe) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
