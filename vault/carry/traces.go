package carry

import (
	"fmt"
	"slices"

	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/vault/local/statefile"
)

// Only a snapshot that names a file shows what its content is. A rewrite that deletes those and leaves the
// content elsewhere notes some of its chunks beside the profile, so that the next run still finds it.

const (
	mostTraces = 16      // the oldest gives way
	mostTraced = 1 << 15 // chunks of one trace
)

// trace is content that a rewrite has left in the vault.
type trace struct {
	Paths  [][]byte       `cbor:"paths"`  // some that were excluded
	Chunks []seal.ChunkID `cbor:"chunks"` // one of each file that shares it, and of each segment that holds it
}

func (t *trace) add(id seal.ChunkID) {
	if len(t.Chunks) < mostTraced {
		t.Chunks = append(t.Chunks, id)
	}
}

func (r *Rewrite) tracesFile() statefile.File {
	return statefile.RewriteTraces.In(r.s.Replica.Home.VaultDir(r.s.Replica.Profile.Name))
}

// readTraces returns the traces of files that are excluded again, and the others.
func (r *Rewrite) readTraces() (again, others []trace, err error) {
	var all []trace
	p, found, err := r.tracesFile().Load()
	if err == nil && found {
		err = wire.Decode(p, &all)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read %s, which can be removed at the cost of forgetting what earlier rewrites have left: %w", r.tracesFile().Path, err)
	}
	for _, t := range all {
		if slices.ContainsFunc(t.Paths, func(p []byte) bool { return r.exclude.Excludes(string(p)) }) {
			again = append(again, t)
		} else {
			others = append(others, t)
		}
	}
	return again, others, nil
}

// saveTrace replaces the traces of the excluded files by what this run leaves, if anything.
func (r *Rewrite) saveTrace() error {
	again, all, err := r.readTraces()
	if err != nil || len(again) == 0 && !r.Stays() {
		return err
	}
	if left := r.trace; r.Stays() {
		for _, t := range again {
			left.Paths = append(left.Paths, t.Paths...)
		}
		for _, f := range r.Findings {
			for _, at := range f.Paths {
				left.Paths = append(left.Paths, []byte(at))
			}
		}
		slices.SortFunc(left.Paths, slices.Compare)
		left.Paths = slices.CompactFunc(left.Paths, slices.Equal)
		left.Paths = left.Paths[:min(len(left.Paths), mostNamed)]
		if len(left.Paths) > 0 && len(left.Chunks) > 0 {
			all = append(all, left)
		}
	}
	p, err := wire.Encode(append([]trace{}, all[max(0, len(all)-mostTraces):]...))
	if err == nil {
		err = r.tracesFile().Save(p)
	}
	if err != nil {
		return fmt.Errorf("note the content that stays: %w", err)
	}
	return nil
}
