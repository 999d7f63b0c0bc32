package putback

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"holdfast/internal/system/linkguard"
)

// stageName is the folder in which a file or folder arrives from another file system. It never holds the only copy.
const stageName = ".holdfast-put-back"

// transfer is a file or folder that is copied to another file system.
type transfer struct{ from, to string }

func (t transfer) stage() string  { return filepath.Join(filepath.Dir(t.to), stageName) }
func (t transfer) staged() string { return filepath.Join(t.stage(), filepath.Base(t.to)) }

// copyOver leaves the copy to cp, which keeps owners, links and attributes.
func (m *move) copyOver(ctx context.Context, t transfer) error {
	if stage := t.stage(); !m.stages[stage] {
		m.stages[stage] = true
		if err := cmp.Or(removeTree(stage), linkguard.Mkdir(stage, 0o700)); err != nil { // an interrupted run has left it
			return err
		}
	}
	if err := linkguard.PinFolder(t.stage(), func(stage string) error { return t.copyInto(ctx, stage) }); err != nil {
		return fmt.Errorf("copy to the other disk: %w", err)
	}
	m.transfers = append(m.transfers, t)
	return nil
}

// copyInto runs cp in the stage. It follows links on its way, so no other user may be able to write there.
func (t transfer) copyInto(ctx context.Context, stage string) error {
	if err := checkPrivate(stage); err != nil {
		return err
	}
	cp := exec.CommandContext(ctx, "cp", "-a", "--", t.from, "./"+filepath.Base(t.to))
	cp.Dir = stage
	said, err := cp.CombinedOutput()
	// cp also fails on a disk that keeps no owners or modes, such as a stick or a share.
	if err != nil && !t.hasAllData(ctx) {
		return fmt.Errorf("%w: %s", err, bytes.TrimSpace(said))
	}
	return nil
}

// commit gives the copies their old paths once they are on the disk, and removes the originals once those names are.
func (m *move) commit(top string) error {
	if len(m.transfers) == 0 {
		return nil
	}
	if err := flushCopies(top, m.transfers); err != nil {
		return err
	}
	for _, t := range m.transfers {
		if err := linkguard.Rename(t.staged(), t.to); err != nil {
			return err
		}
	}
	m.dropStages()
	if err := flushNames(top, m.transfers); err != nil {
		return err
	}
	for _, t := range m.transfers {
		if err := linkguard.RemoveAll(t.from); err != nil {
			return fmt.Errorf("it was copied to its old path, but cannot be removed below the target: %w", err)
		}
	}
	return nil
}

func (m *move) dropStages() {
	for stage := range m.stages {
		_ = removeTree(stage) // the next run removes what stays
	}
	clear(m.stages)
}

// hasAllData reports whether the copy has each name of the original, with its type and content.
func (t transfer) hasAllData(ctx context.Context) bool {
	return filepath.WalkDir(t.from, func(path string, _ fs.DirEntry, err error) error {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		want, err := contentOf(path)
		got, failed := contentOf(t.staged() + strings.TrimPrefix(path, t.from))
		if got != want {
			return fs.ErrInvalid
		}
		return cmp.Or(err, failed)
	}) == nil
}

// content is what a copy must keep of a name.
type content struct {
	kind fs.FileMode
	link string
	sum  [sha256.Size]byte
}

func contentOf(path string) (c content, _ error) {
	info, err := os.Lstat(path)
	if err != nil {
		return c, err
	}
	c.kind = info.Mode().Type()
	if c.kind == fs.ModeSymlink {
		c.link, err = os.Readlink(path)
	}
	if !c.kind.IsRegular() {
		return c, err
	}
	f, err := os.Open(path)
	if err != nil {
		return c, err
	}
	defer f.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, f)
	hash.Sum(c.sum[:0])
	return c, err
}
