//go:build slow

package largevault

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/shipped"
)

var (
	sizes   = flag.String("large-sizes", "1,10", "the sizes that BenchmarkLargeVault stands for, in TB")
	keptIn  = flag.String("large-dir", "", "keep the vaults in this folder, and use those that are there")
	program = flag.String("large-program", "", "the program to measure (default: built from this tree)")
	chosen  = flag.String("large-rows", "", "the rows to measure, with commas (default: all)")
	every   = flag.Int("large-every", 1, "the days from one snapshot to the next in a vault that is built")
	once    = flag.Bool("large-once", false, "measure the first night, and not the second")
	script  = flag.String("large-shell", "", "measure this line of sh instead of the rows, on the owner's machine; $STORE is the store's process")
)

func TestMain(m *testing.M) {
	effort.Patient()
	if flag.Parse(); *program != "" {
		os.Exit(m.Run())
	}
	os.Exit(shipped.With(func(built string) int {
		*program = built
		return m.Run()
	}))
}

// BenchmarkLargeVault prints one table for each size. See docs/contributing/benchmarks.md.
func BenchmarkLargeVault(b *testing.B) {
	dir := cmp.Or(*keptIn, b.TempDir())
	for size := range strings.SplitSeq(*sizes, ",") {
		s := siteIn(dir, must(strconv.ParseFloat(size, 64)))
		s.build(b)
		fmt.Printf("\n%g TB: %d segments, %d chunks, %d entries\n", s.terabytes, s.segments(), s.entries()*dataSegments*chunksPerSegment, s.entries())
		fmt.Printf("%-16s %8s %8s %9s %10s %10s %12s\n", "row", "wall s", "CPU s", "(store)", "memory MiB", "(store)", "with mapped")
		s.visit(b, *program, func(r *run) {
			for _, row := range chosenRows(b) {
				printRow(r, row)
			}
		})
	}
}

func chosenRows(b *testing.B) (some []row) {
	all := append(ownRows(), row{"restic", (*run).resticRows})
	switch {
	case *script != "":
		return []row{{"shell", single((*run).shell)}}
	case *chosen == "":
		return all
	}
	for name := range strings.SplitSeq(*chosen, ",") {
		i := slices.IndexFunc(all, func(r row) bool { return r.name == name })
		if i < 0 {
			b.Fatalf("-large-rows: no row has the name %q", name)
		}
		some = append(some, all[i])
	}
	return some
}

// printRow goes on after a failure, since a vault takes long to open again.
func printRow(r *run, row row) {
	defer func() {
		if failure := recover(); failure != nil {
			r.t.Errorf("%s: %v", row.name, failure)
		}
	}()
	for _, line := range row.measure(r) {
		fmt.Printf("%-16s %8.2f %8.2f %9.2f %10d %10d %12d\n",
			cmp.Or(line.name, row.name), line.wall.Seconds(), line.cpu.Seconds(), line.storeCPU.Seconds(), line.memory>>20, line.storeMemory>>20, line.resident>>20)
	}
}

// shell is for profiles. Only the memory of a program that replaces the shell is counted.
func (r *run) shell() cost {
	r.startStore()
	name, _ := r.oneFile()
	cmd := r.command(owner, "sh", "-c", *script)
	cmd.Env = append(cmd.Env, "HOLDFAST="+r.program, "STORE="+strconv.Itoa(r.storeProcess()), "FILE="+r.newest()+":"+name, "COPY="+r.provider.address())
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, os.Stdout, os.Stderr
	return r.measure(func() {
		defer r.awaitBackground()
		check(cmd.Run())
	})
}
