package object

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"holdfast/internal/ident"
	"holdfast/seal"
)

const secret = "the day's sales, in plain text"

// sealedSegment is a section with one chunk.
type sealedSegment struct {
	t      *testing.T
	id     seal.Identity
	sealed []byte
	row    seal.Row
}

func newSegment(t *testing.T) sealedSegment {
	s := sealedSegment{t: t}
	var buf bytes.Buffer
	var w *seal.SectionWriter
	var err error
	if s.id, err = seal.NewIdentity([32]byte{1}); err == nil {
		w, err = seal.NewSectionWriter(&buf, 0, s.id.Recipient())
	}
	if err == nil {
		s.row, err = w.Add(seal.Row{Kind: seal.KindData, Coding: seal.Plain, Plain: uint32(len(secret))}, []byte(secret))
	}
	if err == nil {
		_, err = w.Close(false)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.sealed = buf.Bytes()
	return s
}

func name(n byte) ident.CID { return ident.SumDagCBOR([]byte{n}) }

// claim fills what the spool takes of some segments, each of which counts as 100 bytes.
func (s sealedSegment) claim(to *Spool, numbers ...byte) (taken int, release func()) {
	var wants []SpoolWant
	for _, n := range numbers {
		wants = append(wants, SpoolWant{Segment: name(n), Size: 100})
	}
	empty, release := to.Claim(wants)
	for _, c := range empty {
		if err := c.Fill(s.sealed, func(src io.ReaderAt, size int64) (*seal.Section, error) { return seal.OpenSection(src, size, s.id) }); err != nil {
			s.t.Fatal(err)
		}
	}
	return len(empty), release
}

func (s sealedSegment) isIn(from *Spool, n byte) bool {
	plain, ok := from.Read(s.t.Context(), name(n), s.row, nil)
	return ok && string(plain) == secret
}

func TestFilesAreSealedAndLeaveNothing(t *testing.T) {
	dir, segment := t.TempDir(), newSegment(t)
	s := NewSpool(dir)
	segment.claim(s, 1)
	onDisk, err := io.ReadAll(io.NewSectionReader(s.copies[name(1)].file, 0, 1<<20))
	if err != nil || !bytes.Equal(onDisk, segment.sealed) || bytes.Contains(onDisk, []byte(secret)) {
		t.Errorf("the file is not the sealed segment: %v", err)
	}
	if names, _ := os.ReadDir(dir); len(names) > 0 && runtime.GOOS != "windows" {
		t.Errorf("a kill would leave %v", names)
	}
	s.Share().Close()
	if !segment.isIn(s, 1) {
		t.Error("it is gone while a user is left")
	}
	s.Close()
	if names, _ := os.ReadDir(dir); len(names) > 0 || segment.isIn(s, 1) {
		t.Errorf("it is still there: %v", names)
	}
}

func TestSegmentIsTakenOnceItsRangesHaveCostEnough(t *testing.T) {
	s := NewSpool(t.TempDir())
	defer s.Close()
	for read, want := range []int{0, 0, 1, 0} {
		empty, _ := s.Claim([]SpoolWant{{Segment: name(1), Size: 100, Cost: 10, Worth: 25}})
		if len(empty) != want {
			t.Errorf("read %d has to fetch %d segments", read, len(empty))
		}
	}
}

func TestOnlyUnclaimedCopiesMakeRoom(t *testing.T) {
	s, segment := NewSpool(t.TempDir()), newSegment(t)
	defer s.Close()
	s.most, s.idleRoom = 3, 100
	_, release := segment.claim(s, 1, 2, 3)
	if taken, _ := segment.claim(s, 4); taken > 0 {
		t.Error("there are too many copies")
	}
	release()
	_, release = segment.claim(s, 2)
	release()
	segment.claim(s, 5)
	if segment.isIn(s, 1) || !segment.isIn(s, 2) || segment.isIn(s, 3) || !segment.isIn(s, 5) {
		t.Errorf("kept %v", s.copies)
	}
}

func TestRestoreGetsTheRoom(t *testing.T) {
	s, segment, free := NewSpool(t.TempDir()), newSegment(t), int64(headroom+250)
	defer s.Close()
	s.allow = func(_ string, n int64) error {
		if n > free {
			return syscall.ENOSPC
		}
		return nil
	}
	if taken, _ := segment.claim(s, 1, 2, 3); taken != 2 {
		t.Errorf("took %d segments where two fit", taken)
	}
	if s.Passed(lookEvery); !segment.isIn(s, 1) {
		t.Error("a copy is gone although there is room")
	}
	free = headroom - 1
	s.Passed(lookEvery)
	free = 1 << 40
	if taken, _ := segment.claim(s, 1); taken > 0 || segment.isIn(s, 1) || segment.isIn(s, 2) {
		t.Error("the room was not given back for good")
	}
}

func TestFailuresLeaveTheReadToTheCaller(t *testing.T) {
	segment := newSegment(t)
	if taken, _ := segment.claim(NewSpool(filepath.Join(t.TempDir(), "missing")), 1); taken > 0 {
		t.Error("a segment is fetched for a folder that is missing")
	}
	s := NewSpool(t.TempDir())
	defer s.Close()
	empty, _ := s.Claim([]SpoolWant{{Segment: name(1)}})
	done := make(chan bool)
	go func() { done <- segment.isIn(s, 1) }()
	if empty[0].Abandon(); <-done || s.Has(name(1)) {
		t.Error("an abandoned copy is read")
	}
}
