package atomicfile

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestStreamRemovesOnlyWhatItsKilledWritersLeft(t *testing.T) {
	dir := t.TempDir()
	stays := map[string]bool{".object.123.tmp": false, ".object.draft.tmp": true, ".object.1.2.tmp": true, ".other.123.tmp": true}
	for name := range stays {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("plaintext"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(dir, "object")
	err := WriteStream(path, 0, func(io.Writer) error { // the second writer spares the file of the first
		return WriteStream(path, 0, func(io.Writer) error { return nil })
	})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: should stay: %v; got %v", name, want, err)
		}
	}
}
