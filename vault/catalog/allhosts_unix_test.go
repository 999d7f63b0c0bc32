//go:build slow && unix

package catalog

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/restorer"
)

// oneEmptyFile stores a snapshot that has one tree object and no data.
type oneEmptyFile struct {
	snapshot.Source
	tree []byte
}

func (s *oneEmptyFile) Tree(context.Context, seal.ChunkID) ([]byte, error) { return s.tree, nil }

type intoOneEmptyFile struct{ *oneEmptyFile }

func (intoOneEmptyFile) File(context.Context, io.Reader) (snapshot.Content, error) {
	return snapshot.Content{}, nil
}

func (s intoOneEmptyFile) Tree(_ context.Context, p []byte) (seal.ChunkID, error) {
	s.tree = append([]byte(nil), p...)
	return seal.ChunkID{1}, nil
}

// The user names the target, which may be a link, but not the hosts' folders in it.
func TestHostFolderIsNoLink(t *testing.T) {
	store := &oneEmptyFile{}
	root, _, err := (&archiver.Archiver{Sink: intoOneEmptyFile{store}}).Stream(t.Context(), "file", strings.NewReader(""))
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range []restorer.Options{{DryRun: true}, {}, {Overwrite: restorer.Never}} {
		dry := o.DryRun
		outside, target := t.TempDir(), filepath.Join(t.TempDir(), "link")
		live := filepath.Join(outside, "file")
		if err := errors.Join(os.WriteFile(live, []byte("live"), 0o600), os.Symlink(t.TempDir(), target), os.Symlink(outside, filepath.Join(target, "db"))); err != nil {
			t.Fatal(err)
		}
		o.Target = target
		err := threeSources().Restore(t.Context(), o, t.Logf, func(_ Snapshot, o restorer.Options) error {
			_, err := (&restorer.Restorer{Source: store, Options: o}).Restore(t.Context(), root, "/")
			return err
		})
		if p, _ := os.ReadFile(live); string(p) != "live" || !errors.Is(err, snapshot.ErrInTheWay) {
			t.Errorf("dry run %v: %v; the file outside the target holds %q", dry, err, p)
		}
		if _, err := os.Stat(filepath.Join(target, "web", "file")); (err == nil) == dry {
			t.Errorf("dry run %v: the other host: %v", dry, err)
		}
	}
}
