package content

import (
	"cmp"
	"context"
	"crypto/cipher"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
)

const (
	keptFolder = "directories"
	keptRoom   = 256 << 20
	keptLeast  = 16 << 10 // what a file counts as at least, which bounds their number
	keptTouch  = 24 * time.Hour
	// tallyLife is how long a Tally serves further sessions. What other processes add is counted only after that.
	tallyLife = 10 * time.Second
)

// keptSegments is an object.Kept in a vault's cache: a file for each segment. Several processes may use
// the folder at once. Each trims it before it first adds to it, and when its own additions exceed the room.
type keptSegments struct {
	dir      string
	room     int64
	released func(segment ident.CID) bool
	keys     cipher.AEAD // see keyCipher

	*Tally
}

// Tally is what a process knows of the size of the local copies. Short sessions that share one need not each list the
// folder. It is safe for concurrent use, and its zero value is ready.
type Tally struct {
	mu       sync.Mutex
	trimmed  time.Time // zero if that is due
	size     int64
	releases int // how many segments were released when the last session began to use it
}

// renew makes a trim due if the tally is old, or if the number of released segments has changed.
func (t *Tally) renew(releases int) *Tally {
	t.mu.Lock()
	defer t.mu.Unlock()
	if releases != t.releases || time.Since(t.trimmed) > tallyLife {
		t.trimmed, t.releases = time.Time{}, releases
	}
	return t
}

// keptCopies returns the local copies of metadata segments, or nil during a check or a drill. The caller
// holds the ledger's lock.
func (fet *Fetcher) keptCopies() object.Kept {
	if fet.Listed != nil || fet.Subset != nil || fet.Home.Cache == "" {
		return nil
	}
	if fet.kept == nil {
		fet.kept = &keptSegments{
			dir: filepath.Join(fet.History.Dir, keptFolder), room: keptRoom, released: fet.Index.IsReleased, keys: keyCipher(fet.identities()),
			Tally: cmp.Or(fet.Tally, new(Tally)).renew(len(fet.Releases.Segments)),
		}
	}
	return fet.kept
}

// TreeReader is Reader for the directories of some snapshots whose index parts are loaded. It takes them
// from the cache where it can, and keeps them there. The caller closes it.
func (fet *Fetcher) TreeReader(ctx context.Context, snapshots []history.Link) *object.Reader {
	fet.ledger.Lock()
	defer fet.ledger.Unlock()
	cfg := fet.ReaderConfig(nil, fet.Holder)
	cfg.Kept = fet.keptCopies()
	for _, l := range snapshots {
		named, err := fet.namedBy(ctx, l)
		if err != nil {
			fet.Options.Log.Debug("directories are not fetched ahead", "error", err)
		}
		cfg.Related = append(cfg.Related, fet.metasOf(named, nil)...)
	}
	return object.NewReader(cfg)
}

func (k *keptSegments) path(segment ident.CID) string { return filepath.Join(k.dir, segment.String()) }

// Has implements object.Kept.
func (k *keptSegments) Has(segment ident.CID) bool {
	_, err := os.Lstat(k.path(segment))
	return err == nil
}

// open returns a segment's file if it has at least that length, or nil. A file's time says when it was
// last used, to a day.
func (k *keptSegments) open(segment ident.CID, flag int, length int64) *os.File {
	path := k.path(segment)
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() < length {
		return nil
	}
	if now := time.Now(); now.Sub(info.ModTime()).Abs() > keptTouch {
		_ = linkguard.Touch(path, now) // at worst it is fetched again
	}
	f, _ := linkguard.OpenFile(path, flag, 0)
	return f
}

// Load implements object.Kept.
func (k *keptSegments) Load(segment ident.CID, p []byte) bool {
	f := k.open(segment, os.O_RDONLY, int64(len(p)))
	if f == nil {
		return false
	}
	defer f.Close()
	_, err := io.ReadFull(f, p)
	return err == nil
}

// Drop implements object.Kept.
func (k *keptSegments) Drop(segment ident.CID) { linkguard.Remove(k.path(segment)) }

// Save implements object.Kept.
func (k *keptSegments) Save(segment ident.CID, p []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	size := max(int64(len(p)), keptLeast)
	if k.trimmed.IsZero() || k.size+size > k.room {
		k.trim(size)
	}
	k.size += size
	local.WriteCache(k.path(segment), p)
}

// trim removes released segments. If so many more bytes do not fit, it also removes the files that were
// used longest ago, until a quarter of the room is free.
func (k *keptSegments) trim(more int64) {
	k.trimmed, k.size = time.Now(), 0
	_ = linkguard.MkdirAll(k.dir, 0o700) // without it nothing is kept
	names, _ := os.ReadDir(k.dir)
	var files []fs.FileInfo
	for _, name := range names {
		if segment, err := ident.ParseCID(name.Name()); err == nil && k.released(segment) {
			k.Drop(segment)
		} else if info, err := name.Info(); err == nil {
			files, k.size = append(files, info), k.size+max(info.Size(), keptLeast)
		}
	}
	if k.size+more <= k.room {
		return
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
	for _, info := range files {
		if k.size+more <= k.room/4*3 {
			break
		}
		linkguard.Remove(filepath.Join(k.dir, info.Name()))
		k.size -= max(info.Size(), keptLeast)
	}
}
