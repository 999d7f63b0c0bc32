package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/powercut"
)

func TestPowerCutKeepsAFileInANewFolder(t *testing.T) {
	text := strings.Repeat("a key", 300)
	for name, mkdir := range map[string]func(string, fs.FileMode) error{"plain": MkdirAll, "owned": MkdirOwned} {
		t.Run(name, func(t *testing.T) {
			disk := powercut.New(t)
			path := filepath.Join(disk.Dir, "made by another program", "home", "keys", "key")
			err := errors.Join(os.Mkdir(filepath.Join(disk.Dir, "made by another program"), 0o700), mkdir(filepath.Dir(path), 0o700))
			if err := errors.Join(err, WriteStream(path, 0, func(w io.Writer) error {
				_, err := io.WriteString(w, text)
				return err
			})); err != nil {
				t.Fatal(err)
			}
			written := disk.Now()
			disk.EachCut(t, func(cut powercut.Cut) {
				got, err := os.ReadFile(path)
				mayBeAbsent := cut.Step < written && errors.Is(err, fs.ErrNotExist)
				if !mayBeAbsent && string(got) != text {
					t.Errorf("the file has %d of its %d bytes: %v", len(got), len(text), err)
				}
			})
		})
	}
}

// The second name shows what the disk keeps in the file's blocks.
func TestPowerCutBringsNoDestroyedSecretBack(t *testing.T) {
	disk := powercut.New(t)
	path, blocks := filepath.Join(disk.Dir, "key"), filepath.Join(disk.Dir, "blocks")
	if err := errors.Join(os.WriteFile(path, []byte("secret"), 0o600), os.Link(path, blocks)); err != nil {
		t.Fatal(err)
	}
	disk.FlushAll()
	if err := Destroy(path); err != nil {
		t.Fatal(err)
	}
	destroyed := disk.Now()
	disk.EachCut(t, func(cut powercut.Cut) {
		_, absent := os.Stat(path)
		if absent == nil && cut.Step >= destroyed {
			t.Error("the file is back")
		}
		if left, _ := os.ReadFile(blocks); absent != nil && string(left) == "secret" {
			t.Error("the file is gone, and its secret is still on the disk")
		}
	})
}
