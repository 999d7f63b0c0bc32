package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/table"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/rootreceipt"
)

// ErrNoRoot says that not even the top block of a DAG is stored.
var ErrNoRoot = errors.New("the vault has no such IPFS block")

// Imported is the result of ImportCAR.
type Imported struct {
	Read, Added ipfs.Size
	Pins        []Pin
}

// ImportCAR stores the CAR of its input, and pins its roots under a name.
func ImportCAR() Task[string, Imported] { return importTask("import-car", ipfs.Import) }

// RepairCAR is ImportCAR, but stores all blocks again.
func RepairCAR() Task[string, Imported] { return importTask("repair-car", ipfs.Repair) }

type importFunc func(context.Context, table.Store, io.Reader, string, dag.Limits) (ipfs.Imported, error)

func importTask(task string, store importFunc) Task[string, Imported] {
	run := func(ctx context.Context, s *bucketvault.Store, name string, st Streams) (Imported, error) {
		done, err := store(ctx, s, st.Input, name, dag.Limits{})
		out := Imported{Read: done.Read, Added: done.Added}
		for _, p := range done.Pins {
			is, unread := ipfs.IsPublished(ctx, s, p.Root)
			out.Pins, err = append(out.Pins, Pin{p, p.ID, is}), errors.Join(err, unread)
		}
		return out, err
	}
	return Task[string, Imported]{Name: task, Writes: true, Run: run}
}

// MeasureDAG finds whether a DAG is complete, and its size.
func MeasureDAG() Task[cid.Cid, ipfs.Size] {
	return Task[cid.Cid, ipfs.Size]{Name: "measure-dag", Run: func(ctx context.Context, s *bucketvault.Store, root cid.Cid, _ Streams) (ipfs.Size, error) {
		size, err := ipfs.Measure(ctx, ipfs.Blocks(s), root, dag.Limits{}, nil)
		return size, explainMissing(s, root, err)
	}}
}

// ExportCAR writes a DAG to its output.
func ExportCAR() Task[cid.Cid, struct{}] {
	return Task[cid.Cid, struct{}]{Name: "export-car", Run: func(ctx context.Context, s *bucketvault.Store, root cid.Cid, st Streams) (struct{}, error) {
		return struct{}{}, explainMissing(s, root, dag.Export(ctx, ipfs.Blocks(s), root, st.Output))
	}}
}

// GetFile writes the UnixFS file at CID/PATH to its output. The path is bytes, since it need not be UTF-8.
func GetFile() Task[[]byte, struct{}] {
	return Task[[]byte, struct{}]{Name: "get-file", Run: func(ctx context.Context, s *bucketvault.Store, text []byte, st Streams) (struct{}, error) {
		root, path, err := dag.ParsePath(string(text))
		if err == nil {
			err = dag.WriteFile(ctx, ipfs.Blocks(s), root, path, st.Output)
		}
		return struct{}{}, explainMissing(s, root, err)
	}}
}

// CommitRoot makes a commit that has a pinned or published root, and returns what its device may sign.
func CommitRoot() Task[cid.Cid, rootreceipt.Statement] {
	run := func(ctx context.Context, s *bucketvault.Store, root cid.Cid, _ Streams) (out rootreceipt.Statement, err error) {
		size, err := ipfs.Across(ctx, s, root, func() error {
			c, err := s.Commit(ctx)
			out.Entry = c.Entry
			return err
		})
		out.Root, out.Blocks, out.Bytes = root.String(), size.Blocks, size.Bytes
		return out, err
	}
	return Task[cid.Cid, rootreceipt.Statement]{Name: "commit-root", Writes: true, Run: run}
}

// explainMissing tells an absent root from an incomplete one, and says if the table may be behind.
func explainMissing(s *bucketvault.Store, root cid.Cid, err error) error {
	missing, ok := errors.AsType[*dag.MissingError](err)
	if !ok {
		return err
	}
	if missing.CID == root {
		err = fmt.Errorf("%w: %s", ErrNoRoot, root)
	}
	if s.State().Stale {
		err = fmt.Errorf("%w; the newest writes may be missing here, since the gateway that writes has not confirmed this state", err)
	}
	return err
}
