package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"holdfast/erasure"
	"holdfast/testnet"
)

// Config says what is to be measured, and where.
type Config struct {
	Dir     string // an empty folder; what is left in it is the caller's to remove
	Program string // the holdfast executable
	Size    int64  // bytes of the large file
	Files   int    // in the tree
	Nodes   int    // each of an operator of its own

	Many      int // tiny files; 0 is 100,000
	Snapshots int // that a check is measured with; 0 is 100

	LineSize  int64         // bytes of the file that is backed up over a line; 0 is 40 MB
	Grown     int           // backups over which a tree grows; 0 is 1,000
	RoundTrip time.Duration // of the nearer line, and half that of the other; 0 is 50 ms

	Keys int // in the largest bucket; 0 is 1,000,000

	Parts []Part // all if empty
	Runs  int    // the whole is done as often; 0 is once
	Seed  uint64 // of all data

	S3Runs int // the parts of S3 whose figures vary most are done at least as often

	Each time.Duration // how long each primitive is measured, alone and at once; 0 is half a second. Rates of S3 take ten times as long

	Progress func(text string) // told what begins and what came of it; may be nil
}

// ErrConfig says that nothing can be measured with such sizes.
var ErrConfig = errors.New("too small or too large for a benchmark")

// minSize is the smallest large file.
const minSize = 1 << 20

// Report is what was measured.
type Report struct {
	Machine    Machine
	Primitives []Primitive
	Rows       []Row
	Lines      []LineRow
	S3         []S3Row
	Store      []StoreRow
}

// defaultEach is long enough for figures that repeat within a few percent.
const defaultEach = 500 * time.Millisecond

// Run measures. With an error it returns what it has got so far. Whatever happens,
// no process is left when it returns.
func Run(ctx context.Context, c Config) (Report, error) {
	if c.Progress == nil {
		c.Progress = func(string) {}
	}
	if len(c.Parts) == 0 {
		c.Parts = Parts()
	}
	if c.Each == 0 {
		c.Each = defaultEach
	}
	if c.Many <= 0 {
		c.Many = defaultMany
	}
	if c.Snapshots <= 0 {
		c.Snapshots = defaultHistory
	}
	c.LineSize, c.Grown, c.RoundTrip = cmp.Or(c.LineSize, defaultLineSize), cmp.Or(c.Grown, defaultGrown), cmp.Or(c.RoundTrip, defaultRoundTrip)
	if c.LineSize < 0 || c.LineSize > maxLineSize || c.Grown < 0 || c.RoundTrip < 0 {
		return Report{}, fmt.Errorf("%w: %d bytes over a line, %d backups, a round trip of %v", ErrConfig, c.LineSize, c.Grown, c.RoundTrip)
	}
	if c.Keys = cmp.Or(c.Keys, defaultKeys); c.Keys < minKeys || c.Keys > maxKeys {
		return Report{}, fmt.Errorf("%w: %d keys; use %d to %d", ErrConfig, c.Keys, minKeys, maxKeys)
	}
	code, err := erasure.ForOperators(c.Nodes)
	if err != nil || c.Size < minSize || c.Files < 1 || c.Nodes > testnet.MaxNodes {
		return Report{}, fmt.Errorf("%w: %d bytes, %d files, %d nodes", ErrConfig, c.Size, c.Files, c.Nodes)
	}
	b := &bench{Config: c, choice: choose(c.Parts), machine: thisMachine(), code: code}
	var failed error
	for i := range max(1, c.Runs, c.S3Runs) {
		if i >= max(1, c.Runs) {
			b.choice = b.choice.varying()
		}
		if failed = b.run(ctx, i); failed != nil {
			failed = errors.Join(failed, ctx.Err())
			break
		}
	}
	return b.report(), failed
}

// bench is a benchmark under way.
type bench struct {
	Config
	choice     choice
	machine    Machine
	code       erasure.Code // of the vault
	primitives []Primitive  // of all runs
	samples    []sample     // of all runs
	lineRows   []LineRow    // of all runs
	s3Rows     []S3Row      // of all runs
	storeTable storeTable   // of all runs

	file file
	tree tree
}

func (b *bench) report() Report {
	return Report{
		Machine: b.machine, Primitives: merge(b.primitives), Rows: summarize(b.samples), Lines: medianRows(b.lineRows), S3: medianS3Rows(b.s3Rows),
		Store: b.storeTable.rows(),
	}
}

// run does everything once, with a network and a vault of its own.
func (b *bench) run(ctx context.Context, i int) error {
	if err := b.sources(ctx); err != nil {
		return err
	}
	if b.choice.parts[Primitives] {
		if err := b.measurePrimitives(ctx); err != nil {
			return err
		}
	}
	dir := filepath.Join(b.Dir, fmt.Sprintf("run-%d", i+1))
	if b.choice.network() {
		if err := b.withNetwork(ctx, dir, func(r *round) error { return r.all(ctx, uint64(i)) }); err != nil {
			return err
		}
	}
	if err := b.lines(ctx, dir); err != nil {
		return err
	}
	if err := b.s3(ctx, dir); err != nil {
		return err
	}
	return b.stores(ctx, i)
}

// sources makes what is stored, once for all runs.
func (b *bench) sources(ctx context.Context) (err error) {
	if (b.choice.file || b.choice.storeBackups()) && b.file.path == "" {
		b.Progress(fmt.Sprintf("make a file of %d bytes", b.Size))
		if b.file, err = writeRandom(filepath.Join(b.Dir, "source.bin"), b.Size, b.Seed); err != nil {
			return err
		}
	}
	if (b.choice.tree || b.choice.storeBackups()) && b.tree.dir == "" {
		b.Progress(fmt.Sprintf("make a tree of %d files", b.Files))
		if b.tree, err = writeTree(ctx, filepath.Join(b.Dir, "source"), b.Files, b.Seed); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// note keeps a sample and tells of it.
func (b *bench) note(s sample) {
	b.samples = append(b.samples, s)
	row := rowOf([]sample{s})
	if row.Latency.Count > 0 {
		b.Progress(fmt.Sprintf("%s %s: p50 %.1f ms, p99 %.1f ms", s.source, s.op, row.Latency.P50*1e3, row.Latency.P99*1e3))
		return
	}
	if s.part == Many {
		b.Progress(fmt.Sprintf("%s %s: %d in %.2f s", s.source, s.op, s.files, row.Seconds.Median))
		return
	}
	b.Progress(fmt.Sprintf("%s %s: %.0f MB/s, %.2f s", s.source, s.op, row.MBps.Median, row.Seconds.Median))
}
