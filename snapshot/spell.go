package snapshot

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/visible"
	"holdfast/seal"
	"holdfast/snapshot/treepath"
)

// ErrSpelling says that a path is not in a tree as it was typed, and looks like several that are.
var ErrSpelling = errors.New("several names look the same")

// FromWindows reports whether the snapshot's sources are paths of Windows, where case does not matter.
func (s Snapshot) FromWindows() bool { return len(s.Paths) > 0 && windowsVolume().Match(s.Paths[0]) }

// IsAbsolute reports whether a path begins at a root, on any system: with a slash, a drive or a share.
func IsAbsolute(path string) bool {
	rest := path[len(windowsVolume().FindString(path)):]
	return strings.HasPrefix(rest, "/") || rest != path && (rest == "" || rest[0] == '\\')
}

// Shows reports whether a typed name may stand for one in the snapshot: see Spell.
func (s Snapshot) Shows(text, name string) bool {
	return visible.Shows(text, name) || s.FromWindows() && visible.Shows(lower(text), lower(name))
}

// Spell returns a typed path as the tree has it. A name that is there stays. Another is replaced by the
// one name of its folder that looks the same: with accents in the other Unicode form, with the characters
// that holdfast shows as escapes, or, in a snapshot from Windows, in another case. What is absent or
// unreadable stays as it was typed, for the reader to report. Links among its folders are followed: see ThroughLinks.
// The error is ErrSpelling or ErrForeignLink.
func (s Snapshot) Spell(ctx context.Context, src Source, path string) (string, error) {
	path, err := s.spellNames(ctx, src, path)
	if err != nil {
		return path, err
	}
	return ThroughLinks(s.Root, path, func(folder seal.ChunkID, name string) *Node {
		n, _ := lookIn(ctx, src, folder, name) // the reader meets the same error
		return n
	})
}

func (s Snapshot) spellNames(ctx context.Context, src Source, path string) (string, error) {
	if s.FromWindows() {
		path = strings.ReplaceAll(path, `\`, "/")
	} else if visible.Unmistakable(path) {
		return path, nil
	}
	names, tree := treepath.Split(treepath.Join(path)), s.Root
	for i, text := range names[:min(len(names), MaxDepth)] {
		n, err := lookIn(ctx, src, tree, text)
		if errors.Is(err, ErrNotFound) {
			n, err = s.lookAlike(ctx, src, tree, text)
		}
		if errors.Is(err, ErrSpelling) {
			return path, fmt.Errorf("find %q: %w; copy one from the output of holdfast ls", path, err)
		}
		if err != nil {
			break
		}
		if names[i], tree = string(n.Name), n.Tree; n.Type != Dir {
			break
		}
	}
	return "/" + strings.Join(names, "/"), nil
}

// lookAlike returns the one node of a folder whose name a text shows.
func (s Snapshot) lookAlike(ctx context.Context, src Source, tree seal.ChunkID, text string) (found *Node, err error) {
	d, err := NewDirReader(ctx, src, tree, 0)
	if err != nil {
		return nil, err
	}
	for {
		switch n, err := d.Read(ctx); {
		case IsEnd(err) && found == nil:
			return nil, ErrNotFound
		case IsEnd(err):
			return found, nil
		case err != nil:
			return nil, err
		case !s.Shows(text, string(n.Name)):
		case found != nil:
			return nil, fmt.Errorf("%w: %+q and %+q", ErrSpelling, clip(found.Name), clip(n.Name))
		default:
			found = &Node{Name: []byte(string(n.Name)), Type: n.Type, Tree: n.Tree}
		}
	}
}
