//go:build slow

package largevault

import (
	"context"
	"encoding/binary"
	"fmt"
	"path"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/deletion/longpast"
)

// workFiles is how many files each night replaces. They fill two data segments.
const workFiles = 8

// source is the large source, which exists only in the vault: /nas/GROUP/FOLDER/FILE, and /nas/work/FILE.
type source struct {
	seats   []seat
	files   int // made so far; a file's number decides its content
	folders int
	newest  ident.CID // of the snapshots

	groups  []snapshot.Node
	group   []snapshot.Node // the folders of the last one
	archive ledger.Span     // the segments of the first backup
	stats   snapshot.Stats  // of the first backup
}

func newSource(at site, s *vault.Session) *source {
	return &source{seats: seatsOf(at, s.Replica.Charter()), archive: ledger.Span{First: numbered(s)}}
}

// numbered returns how many segments the machine's lane has.
func numbered(s *vault.Session) int64 {
	return s.Replica.History.Segments(s.Replica.Device(), s.Replica.History.Height(s.Replica.Device()))
}

func numberName(n int) string { return fmt.Sprintf("%04d", n) }

func chunkOf(file, chunk int) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(file*chunksPerFile+chunk))
}

// fileOf returns the path and the content of a file of the first backup.
func fileOf(folder, file int) (name string, content []byte) {
	for chunk := range chunksPerFile {
		content = append(content, chunkOf(folder*filesPerFolder+file, chunk)...)
	}
	return path.Join("/", largeRoot, numberName(folder/foldersPerGroup), numberName(folder), numberName(file)), content
}

// addFolder makes the next entry of the first backup, which is a checkpoint unless it is the last.
func (src *source) addFolder(ctx context.Context, s *vault.Session, to shelf, isLast bool) {
	c := newCommit(s, src.seats, to)
	if src.folders%foldersPerGroup == 0 {
		src.groups, src.group = append(src.groups, snapshot.Node{}), nil
		src.stats.Dirs++
	}
	src.group = append(src.group, c.folder(ctx, numberName(src.folders), src.newFiles(ctx, c, filesPerFolder)))
	src.groups[len(src.groups)-1] = c.folder(ctx, numberName(src.folders/foldersPerGroup), src.group)
	src.folders++
	src.stats = withFolder(src.stats, filesPerFolder)
	own := c.finish(ctx, snapshot.Snapshot{Root: rootOf(ctx, c, src.groups), Stats: src.stats, Partial: !isLast}, src.archive)
	src.archive.Count += own
}

// changeWork makes a night's snapshot, and holds it if a backup would.
func (src *source) changeWork(ctx context.Context, s *vault.Session) {
	c := newCommit(s, src.seats, nodeShelf{s})
	work := c.folder(ctx, "work", src.newFiles(ctx, c, workFiles))
	c.finish(ctx, snapshot.Snapshot{Root: rootOf(ctx, c, append(slices.Clip(src.groups), work)), Stats: withFolder(src.stats, workFiles)}, src.archive)
	made, _ := s.Replica.History.Head(s.Replica.Device())
	src.newest = made.CID
	if lack := must(longpast.NewSurvey(s.Catalog).Due(ctx, longpast.SourceOf(made))); lack != nil {
		must(s.Hold(ctx, []vault.Hold{{Snapshot: lack.Before.CID, Until: lack.Until}, {Snapshot: lack.State.CID, Until: lack.Until}}))
	}
}

func withFolder(s snapshot.Stats, files int64) snapshot.Stats {
	s.Dirs, s.Files, s.Bytes = s.Dirs+1, s.Files+files, s.Bytes+files*chunksPerFile*int64(len(chunkOf(0, 0)))
	return s
}

func rootOf(ctx context.Context, c *commit, groups []snapshot.Node) seal.ChunkID {
	return must(snapshot.StoreDirectory(ctx, c, []snapshot.Node{c.folder(ctx, largeRoot, groups)}))
}

func (src *source) newFiles(ctx context.Context, c *commit, count int) (nodes []snapshot.Node) {
	for i := range count {
		n := nodeOf(numberName(i), snapshot.File, c.session.Replica.Options.Now())
		n.Inode = int64(src.files + 1)
		for chunk := range chunksPerFile {
			plain := chunkOf(src.files, chunk)
			n.Content = snapshot.AppendRow(n.Content, snapshot.Row{ID: c.data(ctx, plain), Length: int64(len(plain))})
			n.Size += int64(len(plain))
		}
		nodes = append(nodes, n)
		src.files++
	}
	return nodes
}

func (c *commit) folder(ctx context.Context, name string, nodes []snapshot.Node) snapshot.Node {
	n := nodeOf(name, snapshot.Dir, c.session.Replica.Options.Now())
	n.Tree = must(snapshot.StoreDirectory(ctx, c, nodes))
	return n
}

func nodeOf(name string, kind snapshot.Type, changed time.Time) snapshot.Node {
	return snapshot.Node{Name: []byte(name), Type: kind, Mode: 0o700, MTime: snapshot.TimeOf(changed), CTime: snapshot.TimeOf(changed)}
}
