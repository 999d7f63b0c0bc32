package drill

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
)

// quotas divides a sample evenly among sources, as far as they have files, so that a database dump
// is tested beside a million photos. Each gets at least one. A sample of 0 gives zeros.
func quotas(sample int, snaps []catalog.Snapshot) []int {
	each := make([]int, len(snaps))
	for given := sample > 0; given; {
		given = false
		for i, snap := range snaps {
			if each[i] == 0 || sample > 0 && int64(each[i]) < snap.Info.Stats.Files {
				each[i], sample, given = each[i]+1, sample-1, true
			}
		}
	}
	return each
}

// file is a regular file of a snapshot, with only what is needed to read it.
type file struct {
	path string
	node snapshot.Node
}

func fileOf(path string, n *snapshot.Node) file {
	return file{path, snapshot.Node{
		Type: n.Type, Size: n.Size, Content: slices.Clone(n.Content), List: slices.Clone(n.List), Extents: slices.Clone(n.Extents),
		Database: n.Database, Changed: n.Changed,
	}}
}

// fileID names a file by its path alone. Its device would not do: whose a carried snapshot is depends on
// the key that reads it, and a drill as guardians has a key of its own.
func fileID(path string) drillbook.FileID { return idOn(ident.PublicKey{}, path) }

// failedBefore also looks under the other devices by which a log may have noted a file.
func failedBefore(retries map[drillbook.FileID]bool, snap catalog.Snapshot, path string) bool {
	if len(retries) == 0 {
		return false
	}
	c := snap.Info.Carried
	return retries[fileID(path)] || retries[idOn(snap.Link.Entry.Lane, path)] || c != nil && retries[idOn(c.Lane, path)]
}

func idOn(device ident.PublicKey, path string) drillbook.FileID {
	sum := ident.SumRaw(append(device.Bytes(), path...)).Hash()
	return drillbook.FileID(binary.BigEndian.Uint64(sum[:]) >> 1)
}

// files calls f for some files of a snapshot, until f fails.
type files func(ctx context.Context, f func(file) error) error

func everyFile(v view) files {
	return func(ctx context.Context, f func(file) error) error {
		return snapshot.Walk(ctx, v, v.Snapshot.Info.Root, "/", func(path string, n *snapshot.Node) error {
			if n.Type != snapshot.File {
				return nil
			}
			return f(fileOf(path, n))
		})
	}
}

// within keeps the files that are at or below one of the paths.
func (list files) within(paths map[string]bool) files {
	return func(ctx context.Context, f func(file) error) error {
		return list(ctx, func(one file) error {
			for at := one.path; at != ""; at = at[:max(strings.LastIndexByte(at, '/'), 0)] {
				if paths[at] {
					return f(one)
				}
			}
			return nil
		})
	}
}

// sample is files of one snapshot, sorted by path.
type sample struct {
	files []file
	of    int64 // bytes of all files of the snapshot, without holes
}

// pick reads every folder of a snapshot. It chooses quota of the files that hold data, each with the
// same chance, and adds databases and the files that failed before. A database beyond those has the chance of any other file.
func pick(ctx context.Context, v view, quota int, retries map[drillbook.FileID]bool) (s sample, err error) {
	var again []file
	others, databases := draw{most: quota}, draw{most: mostDatabases}
	err = everyFile(v)(ctx, func(f file) error {
		size := f.node.DataSize()
		s.of += size
		switch {
		case size == 0:
		case failedBefore(retries, v.Snapshot, f.path):
			again = append(again, f)
		case f.node.Database:
			if left, ok := databases.offer(f); ok {
				others.offer(left)
			}
		default:
			others.offer(f)
		}
		return nil
	})
	s.files = slices.Concat(others.files, databases.files, again)
	slices.SortFunc(s.files, func(a, b file) int { return strings.Compare(a.path, b.path) })
	return s, err
}

// draw keeps some of the files that it is offered, each with the same chance.
type draw struct {
	files      []file
	most, seen int
}

// offer returns the file for which the draw has no room, if there is one.
func (d *draw) offer(f file) (left file, ok bool) {
	if d.seen++; d.seen <= d.most {
		d.files = append(d.files, f)
		return file{}, false
	}
	if i := rand.IntN(d.seen); i < d.most {
		d.files[i], f = f, d.files[i]
	}
	return f, true
}

func (s sample) each(_ context.Context, f func(file) error) error {
	for _, one := range s.files {
		if err := f(one); err != nil {
			return err
		}
	}
	return nil
}

func (s sample) paths() snapshot.Only {
	only := snapshot.Only{}
	for _, f := range s.files {
		only.Add(f.path)
	}
	return only
}

// below returns the files in a folder, at any depth.
func (s sample) below(dir string) (in []file) {
	prefix := strings.TrimSuffix(dir, "/") + "/"
	for _, f := range s.files {
		if strings.HasPrefix(f.path, prefix) {
			in = append(in, f)
		}
	}
	return in
}

// size counts holes, and bytes does not.
func (s sample) size() (sum int64) {
	for _, f := range s.files {
		sum += f.node.Size
	}
	return sum
}

func (s sample) bytes() (sum int64) {
	for _, f := range s.files {
		sum += f.node.DataSize()
	}
	return sum
}
