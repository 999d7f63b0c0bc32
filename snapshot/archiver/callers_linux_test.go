package archiver

import (
	"os"
	"slices"
	"sync"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Programs written for 1.2.0 know no ResetStored.
func TestCallbacksHearOnceOfWhatALaterPassFinds(t *testing.T) {
	b := midBackup{t, t.TempDir()}
	for _, name := range []string{"a/rests", "m", "z/mail"} {
		snapshottest.PutFile(t, b.dir+"/"+name, name)
	}
	var mu sync.Mutex
	heard := map[string][]string{}
	hear := func(by, path string) {
		mu.Lock()
		defer mu.Unlock()
		heard[path] = append(heard[path], by)
	}
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{
		Excludes: when(b.dir+"/m", func() {
			b.move("z/mail", "a/new/mail")
			must(t, os.Symlink("rests", b.dir+"/a/link"))
		}),
		Stored: func(path string, _ *snapshot.Node) { hear("stored", path) },
		Seen:   func(folder, name string) { hear("seen", folder+"/"+name) },
		Progress: func(e snapshot.Event) {
			if e.Action == snapshot.Done {
				hear("done", e.Path)
			}
		},
	}}
	_, _, _, err := a.Paths(t.Context(), []string{b.dir})
	must(t, err)
	file, other := []string{"seen", "done", "stored"}, []string{"done"}
	for name, want := range map[string][]string{"a/rests": file, "a/new/mail": file, "a": other, "a/new": other, "a/link": other} {
		if got := heard[b.dir+"/"+name]; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
