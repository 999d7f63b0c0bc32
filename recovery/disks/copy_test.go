package disks

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
)

func (r *rack) copy(from, to string) Copied {
	r.t.Helper()
	got, err := r.find(from).CopyTo(r.t.Context(), to, []ident.CID{r.vault})
	if err != nil {
		r.t.Fatal(err)
	}
	return got
}

func (r *rack) link(target, path string) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		r.t.Fatal(err)
	}
	if err := os.Symlink(target, path); err != nil {
		r.t.Skip(err)
	}
}

// contains reports whether any file below dir has some text.
func contains(dir, text string) (found bool) {
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		p, _ := os.ReadFile(path)
		found = found || bytes.Contains(p, []byte(text))
		return nil
	})
	return found
}

func TestHostileDiskIsCopied(t *testing.T) {
	r, home, to := newRack(t, 600).write(), t.TempDir(), t.TempDir()
	v, kit := Volume{Dir: filepath.Join(r.dir, "disk-0")}, filepath.Join(home, "kit.txt")
	r.put(kit, []byte("the 24 words"))
	r.put(filepath.Join(home, "shard"), r.files[0])
	r.link(home, filepath.Join(v.Ledger(r.vault), "entry"))
	r.link(home, filepath.Join(v.Dir, orphanage))
	r.link(kit, v.Votes())
	r.link(kit, disk.Raw(v.Dir).Shard(r.seg.Key(r.vault, 1)))
	if r.find(r.dir).Holds(home) != nil {
		t.Error("a link makes another folder a volume")
	}
	if r.copy(r.dir, to); contains(to, "the 24 words") {
		t.Error("a file outside the volume was copied")
	}
	r.put(filepath.Join(v.Ledger(r.vault), "charter", strings.Repeat("1", 255)), nil)
	r.copy(r.dir, to)
	if err := r.read(to); err != nil {
		t.Error(err)
	}
}

func TestCopiesHaveWhatTheDisksHave(t *testing.T) {
	t.Run("a charter only in the book", func(t *testing.T) {
		r, to := newRack(t, 600).write(), t.TempDir()
		v := Volume{Dir: filepath.Join(r.dir, "disk-0")}
		r.put(filepath.Join(v.Ledger(r.vault), "charter", "1"), nil)
		r.put(v.Book(), []byte("the charter"))
		if r.copy(r.dir, to); !contains(to, "the charter") {
			t.Error("the book was not copied")
		}
	})
	t.Run("an old and a new image at one path", func(t *testing.T) {
		r, to := newRack(t, 600).write(), t.TempDir()
		for _, text := range []string{"last month", "the last minute"} {
			r.put((&Volume{Dir: filepath.Join(r.dir, "disk-0")}).Votes(), []byte(text))
			if r.copy(r.dir, to); !contains(to, text) {
				t.Errorf("%s was not copied", text)
			}
		}
	})
	t.Run("cut and whole files without names", func(t *testing.T) {
		r, to := newRack(t, 600), t.TempDir()
		for i, p := range r.files[:4] {
			names := []string{"a", "b"}
			r.put(filepath.Join(r.dir, names[i%2], string(rune('0'+i))), p[:r.start+10])
			r.put(filepath.Join(r.dir, names[1-i%2], string(rune('0'+i))), p)
		}
		r.copy(r.dir, to)
		if err := r.read(to); err != nil {
			t.Error(err)
		}
	})
	t.Run("files without names at one path in turn", func(t *testing.T) {
		r, to := newRack(t, 600), t.TempDir()
		for _, p := range r.files[:4] {
			r.put(filepath.Join(r.dir, orphanage, "#12"), p)
			r.copy(r.dir, to)
		}
		if err := r.read(to); err != nil {
			t.Error(err)
		}
	})
	t.Run("a fault that passes", func(t *testing.T) {
		r, to := newRack(t, 4*store.GroupSize), t.TempDir()
		clear(r.files[4:])
		r.write().cfg = Config{Open: (&failing{read: map[string]int64{}}).open, Map: &Map{}}
		r.copy(r.dir, to)
		r.cfg.Open = nil
		if got := r.copy(r.dir, to); got.Damaged != 4 || got.Bytes != 0 {
			t.Errorf("while the map has the blocks: %+v", got)
		}
		r.cfg.Map = nil
		if got := r.copy(r.dir, to); got.Damaged != 0 || got.Bytes != 4*blockSize {
			t.Errorf("without the map: %+v", got)
		}
		if err := r.read(to); err != nil {
			t.Error(err)
		}
	})
}

// A link to itself stands for a folder on bad blocks: opening either fails, and not because it is absent.
func TestAFolderThatCannotBeListedCountsAsDamage(t *testing.T) {
	for name, folderOf := range map[string]func(*rack, Volume) string{
		"shards": func(r *rack, v Volume) string { return filepath.Dir(disk.Raw(v.Dir).Shard(r.seg.Key(r.vault, 0))) },
		"lanes":  func(r *rack, v Volume) string { return v.Logs(r.vault) },
		"ledger": func(r *rack, v Volume) string { return filepath.Join(v.Ledger(r.vault), "entry") },
	} {
		r := newRack(t, 600).write()
		export := func() int64 {
			got, err := r.find(r.dir).ExportTo(t.Context(), t.TempDir(), []ident.CID{r.vault})
			if err != nil {
				t.Fatal(err)
			}
			return got.Damaged
		}
		if export() != 0 {
			t.Fatal("a sound disk counts as damaged")
		}
		folder := folderOf(r, Volume{Dir: filepath.Join(r.dir, "disk-0")})
		if err := os.RemoveAll(folder); err != nil {
			t.Fatal(err)
		}
		if r.link(folder, folder); export() == 0 {
			t.Errorf("the copy passes for complete without the folder of the %s", name)
		}
	}
}
