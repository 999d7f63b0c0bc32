package relocate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

const (
	// inFolder stands in the place of a volume's name for the node's folder itself.
	inFolder = ""
	// stagedSuffix hides an entry of the new folder from every version of the program.
	stagedSuffix = identity.StagedSuffix
	// timeStep is the coarsest step in which a file system keeps times.
	timeStep = 2 * time.Second
)

// entry is a file or a folder of a node.
type entry struct {
	Volume string `json:"volume,omitempty"`
	Name   string `json:"name"` // below the volume, with slashes
	Dir    bool   `json:"dir,omitempty"`
	Exec   bool   `json:"exec,omitempty"`
	Size   int64  `json:"size,omitempty"`
	Time   int64  `json:"time,omitempty"`   // of the last change, in Unix nanoseconds
	Digest []byte `json:"digest,omitempty"` // BLAKE3; a shard has none, since it proves itself whenever it is read
}

// key identifies an entry.
type key struct{ volume, name string }

func (e entry) key() key { return key{e.Volume, e.Name} }

func (e entry) top() string {
	top, _, _ := strings.Cut(e.Name, "/")
	return top
}

// isBulk reports whether an entry is a shard or a folder of shards. The first copy has only those.
func (e entry) isBulk() bool {
	return e.Volume != inFolder && slices.Contains(bulkFolders(), e.top())
}

func bulkFolders() []string { return []string{"shards", "trash", "quarantine"} }

func (e entry) isKey() bool { return e.Volume == inFolder && e.top() == identity.KeysName }

// isStaged reports whether an entry could let a node vote, alone or with keys that were saved elsewhere.
func (e entry) isStaged() bool {
	switch e.Volume {
	case inFolder:
		return e.isKey() || e.Name == nodeconfig.ConfigName
	case nodeconfig.MainVolume:
		return e.top() == nodeconfig.LedgerName || e.Name == disk.MarkerName
	}
	return false
}

// renamed returns the entry's path below its volume, with another name at its top.
func (e entry) renamed(top string) string {
	return filepath.FromSlash(top + e.Name[len(e.top()):])
}

// stored returns the entry's path below its volume in a new folder that is not open yet.
func (e entry) stored() string {
	if e.isStaged() {
		return e.renamed(e.top() + stagedSuffix)
	}
	return e.renamed(e.top())
}

// stays reports whether an entry belongs to its machine or to a move, and is never copied.
func (e entry) stays() bool {
	if strings.HasSuffix(e.top(), stagedSuffix) || e.top() == "lost+found" {
		return true
	}
	if e.Volume != inFolder {
		return e.top() == "reserve"
	}
	tops := []string{nodeconfig.VolumeName, identity.SealedKeysName, releaseName, arrivalName, arrivedName, manifestName}
	return slices.Contains(tops, e.top()) || slices.Contains([]string{nodeconfig.LockName, "run/admin", stopName}, e.Name)
}

// check refuses what no sender lists.
func (e entry) check() error {
	_, err := filepath.Localize(e.Name)
	hasLocalName := err == nil && e.Name != "."
	hasPossibleSize := e.Size >= 0 && e.Size <= nodeconfig.MaxCapacity
	if !hasLocalName || !hasPossibleSize || e.stays() {
		return fmt.Errorf("%w: it lists the file %q", ErrStream, e.Name)
	}
	return nil
}

// isAt reports whether a volume of the new folder has the entry as it was listed.
func (e entry) isAt(ctx context.Context, root *os.Root) bool {
	info, err := root.Lstat(e.stored())
	switch {
	case err != nil:
		return false
	case e.Dir:
		return info.IsDir()
	case !info.Mode().IsRegular() || info.Size() != e.Size:
		return false
	case e.isBulk():
		return info.ModTime().Sub(time.Unix(0, e.Time)).Abs() <= timeStep
	}
	digest, err := digestOf(ctx, root.Open, e.stored())
	return err == nil && bytes.Equal(digest, e.Digest)
}

func (e entry) mode() fs.FileMode {
	if e.Dir || e.Exec {
		return 0o700
	}
	return 0o600
}

func digestOf(ctx context.Context, open func(string) (*os.File, error), path string) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	f, err := open(path)
	if err != nil {
		return nil, err
	}
	h := blake3.New()
	_, err = io.Copy(h, f)
	return h.Sum(nil), errors.Join(err, f.Close())
}

// exists is true unless it is certain that nothing has the path.
func exists(path ...string) bool {
	_, err := os.Lstat(filepath.Join(path...))
	return !errors.Is(err, fs.ErrNotExist)
}

// steps makes durable changes in their order. It begins none after ctx has ended, and undoes none.
func steps(ctx context.Context, all ...func() error) error {
	for _, step := range all {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
