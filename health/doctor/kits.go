package doctor

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/vault/local"
)

// Bounds of the search for kits.
const (
	kitLevels   = 3 // of folders, the given ones included
	mostEntries = 200_000
	mostKitSize = 1 << 20 // the page for printing is the largest
)

var kitName = lazy.Regexp(`(?i)kit|phrase|words|recover|holdfast`)

// Kits is the result of a search for recovery words.
type Kits struct {
	Found  []string
	Unread []string // files and folders that could not be read, or not to their end
}

// FindKits searches some folders, and two levels below them, for recovery kits, their pages, and the words
// of this machine's vaults. It opens only files whose names suggest that, and enters no hidden folder or link.
func FindKits(ctx context.Context, h local.Home, dirs ...string) Kits {
	s := kitSearch{home: h, left: mostEntries}
	seen := map[string]bool{}
	for range kitLevels {
		var below []string
		for _, dir := range dirs {
			if !seen[dir] && ctx.Err() == nil {
				seen[dir], below = true, append(below, s.folder(dir)...)
			}
		}
		dirs = below
	}
	return s.Kits
}

type kitSearch struct {
	Kits
	home local.Home
	left int // entries
}

func (s *kitSearch) folder(dir string) (below []string) {
	entries, err := s.entries(dir)
	if s.left == 0 || err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, fs.ErrNotExist) {
		s.Unread = append(s.Unread, dir)
	}
	for _, e := range entries {
		switch path := filepath.Join(dir, e.Name()); {
		case e.IsDir() && !strings.HasPrefix(e.Name(), "."):
			below = append(below, path)
		case e.Type().IsRegular() && kitName().MatchString(e.Name()):
			s.file(path)
		}
	}
	return below
}

func (s *kitSearch) entries(dir string) ([]fs.DirEntry, error) {
	if s.left == 0 {
		return nil, nil
	}
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	entries, err := f.ReadDir(s.left)
	s.left -= len(entries)
	return entries, err
}

func (s *kitSearch) file(path string) {
	text, err := local.ReadLimited(path, mostKitSize)
	if errors.As(err, new(*fs.PathError)) {
		s.Unread = append(s.Unread, path)
	}
	if err != nil {
		return
	}
	if k, err := local.ReadKit(bytes.NewReader(text)); err == nil && (k.Vault.Defined() || s.home.HasOwner(k.Entropy.OwnerKey().Public())) {
		s.Found = append(s.Found, path)
	}
}
