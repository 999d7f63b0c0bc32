//go:build slow

package past

import (
	"fmt"
	"testing"
	"time"

	"holdfast/snapshot"
)

// deleted returns each file as LAST:PATH:BY, with the numbers of the snapshots.
func (b *bed) deleted(t *testing.T, r Reader, patterns ...string) (out []string) {
	t.Helper()
	names, err := snapshot.NewMatcher(patterns, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range r.Deleted(t.Context(), b.snaps, time.Time{}, Query{Names: names}) {
		out = append(out, fmt.Sprintf("%d:%s:%d", g.Last.Link.Entry.Height, g.Path, g.By.Link.Entry.Height))
	}
	return out
}

func TestDeletedNamesTheLastVersionOfWhatIsStillGone(t *testing.T) {
	b, r := newBed()
	stays := file("stays", "s")
	b.snap(file("back", "1"), b.dir("d", file("x", "1"), file("y", "1")), stays, file("twice", "1"))
	b.snap(b.dir("d", file("y", "2")), stays)
	b.snap(file("back", "2"), file("d", "a file now"), stays, file("twice", "2"))
	b.snap(file("back", "2"), file("d", "a file now"), stays)
	want(t, "[0:/d/x:1 1:/d/y:2 2:/twice:3] []", b.deleted(t, r), b.failed)
	want(t, "[0:/d/x:1 1:/d/y:2] [1:/d/y:2] []", b.deleted(t, r, "/d"), b.deleted(t, r, "y"), b.deleted(t, r, "/stays"))
}

func TestWhatWasOnlyLeftOutIsNotDeleted(t *testing.T) {
	for name, leaveOut := range map[string]func(*snapshot.Snapshot){
		"excluded":   func(s *snapshot.Snapshot) { s.Omitted = &snapshot.Omitted{Exclude: [][]byte{[]byte("/d")}} },
		"a mount":    func(s *snapshot.Snapshot) { s.Omitted = &snapshot.Omitted{Paths: [][]byte{[]byte("/d")}} },
		"unread":     func(s *snapshot.Snapshot) { s.Unread = []snapshot.Unread{{Path: []byte("/d")}} },
		"not given":  func(s *snapshot.Snapshot) { s.Paths = [][]byte{[]byte("/e")} },
		"checkpoint": func(s *snapshot.Snapshot) { s.Partial = true },
	} {
		t.Run(name, func(t *testing.T) {
			b, r := newBed()
			other := file("e", "1")
			b.snap(b.dir("d", file("x", "1"), file("y", "1")), other)
			leaveOut(&b.snap(other).Info)
			want(t, "[]", b.deleted(t, r))
			b.snap(b.dir("d", file("y", "1")), other)
			want(t, "[0:/d/x:2]", b.deleted(t, r))
		})
	}
}

func TestFilesOfAnEmptiedFolderHaveGoneUntilItsDiskIsBack(t *testing.T) {
	b, r := newBed()
	full := b.dir("d", file("x", "1"))
	b.snap(full)
	b.snap(b.dir("d")).Info.Emptied = [][]byte{[]byte("/d")}
	want(t, "[0:/d/x:1]", b.deleted(t, r))
	b.snap(full)
	want(t, "[]", b.deleted(t, r))
}

func TestDeletedReadsOnlyWhatDiffers(t *testing.T) {
	b, r := newBed()
	var folders []snapshot.Node
	for i := 100; i < 200; i++ {
		folders = append(folders, b.dir(fmt.Sprint(i), file("f", fmt.Sprint(i))))
	}
	for night := range 30 {
		b.snap(b.dir("same", folders...), b.dir("work", file(fmt.Sprint(night), "text")))
	}
	if found := b.deleted(t, r); len(found) != 29 || b.reads.Load() > 5*30 {
		t.Errorf("%d files were found with %d reads", len(found), b.reads.Load())
	}
}

func TestUnreadableFolderIsNotDeleted(t *testing.T) {
	b, r := newBed()
	b.snap(b.dir("d", file("x", "1")))
	lost := b.dir("d", file("x", "2"))
	b.snap(lost)
	delete(b.objects, lost.Tree)
	want(t, "[] [1/d]", b.deleted(t, r), b.failed)
}
