package spool

import (
	"bytes"
	"io"
	"path/filepath"
	"slices"
	"testing"
)

func text(n int) []byte { return bytes.Repeat([]byte("a plain secret, "), n/16+1)[:n] }

func TestBytesComeBackInOrder(t *testing.T) {
	s := Spool{Dir: t.TempDir()}
	for _, size := range []int{0, 1, blockSize, blockSize + 1, 3 * blockSize, 200_001} {
		want := text(size)
		for p := range slices.Chunk(want, 7001) {
			if _, err := s.Write(p); err != nil {
				t.Fatal(err)
			}
		}
		var got bytes.Buffer
		if _, err := s.WriteTo(&got); err != nil || !bytes.Equal(got.Bytes(), want) || s.Len() != 0 {
			t.Errorf("%d bytes came back as %d, and %d are left: %v", size, got.Len(), s.Len(), err)
		}
	}
	if left, _ := filepath.Glob(filepath.Join(s.Dir, "*")); len(left) > 0 {
		t.Errorf("files are left: %q", left)
	}
}

func TestTheFileIsEncryptedAndChecked(t *testing.T) {
	s := Spool{Dir: t.TempDir()}
	defer s.Close()
	if _, err := s.Write(text(2*blockSize + 1)); err != nil {
		t.Fatal(err)
	}
	file := make([]byte, 2*sealedBlock)
	if _, err := s.file.ReadAt(file, 0); err != nil || bytes.Contains(file, []byte("secret")) || bytes.Equal(file[:64], file[sealedBlock:][:64]) {
		t.Fatalf("the file shows its content: %v", err)
	}
	if _, err := s.file.WriteAt(file[sealedBlock:], 0); err != nil {
		t.Fatal(err)
	}
	if n, err := s.WriteTo(io.Discard); n > 0 || err == nil {
		t.Errorf("a block in the wrong place gave %d bytes: %v", n, err)
	}
}

func TestWithoutADiskBytesAreSentAtOnce(t *testing.T) {
	s, want := Spool{Dir: filepath.Join(t.TempDir(), "absent")}, text(100_000)
	var got bytes.Buffer
	for _, p := range [][]byte{want[:10], want[10:]} {
		if err := s.Hold(&got, p); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(got.Bytes(), want) {
		t.Errorf("%d bytes were sent", got.Len())
	}
}
