package index

import (
	"bytes"
	"slices"
)

const (
	// runLeast is how many chunks make a run of their own. A row of tableChunks costs several times as much, and
	// a checkpoint over a line of 100 Mbit/s has about 3,000.
	runLeast = 1 << 10
	// looseMost is how many rows of smaller commits are kept in tableChunks.
	looseMost = 1 << 14
	// runsAtLevel is how many runs of about one length are merged into one: so each row is
	// written again once for every power of that.
	runsAtLevel = 8
	// blocksAtOnce bounds what one transaction keeps in memory.
	blocksAtOnce = 1 << 10

	keyLoose = "loose" // in tableState: about how many rows tableChunks has
)

// runWriter writes one run, which counts once finish has listed it. After a crash in between
// the next writer begins it anew.
type runWriter struct {
	x      *Index
	run    run
	head   runHead
	blocks [][]byte // full ones that are not written yet
	first  int      // number of the first of these
	block  []byte
	group  []byte // rows of one key
}

// writeRun makes a run of rows, at most so many, and lists it in the place of those that it
// replaces, the newest ones. With loose it replaces tableChunks too. Last adds to the
// transaction that does all this.
func (x *Index) writeRun(src rows, most int, replaces []run, loose bool, last func(t tx) error) error {
	w := &runWriter{x: x, head: runHead{filter: newFilter(most)}}
	err := x.update(func(t tx) error {
		for _, r := range getRuns(t) {
			w.run.number = max(w.run.number, r.number)
		}
		w.run.number++
		return t.drop(w.run.table()) // what was broken off
	})
	if err != nil {
		return err
	}
	if err := w.writeAll(src); err != nil {
		return err
	}
	return x.update(func(t tx) error {
		if err := w.finish(t); err != nil {
			return err
		}
		all := getRuns(t)
		all = all[:len(all)-len(replaces)]
		if err := putRuns(t, append(all, w.run)); err != nil {
			return err
		}
		for _, r := range replaces {
			x.heads.Delete(r.number)
			if err := t.drop(r.table()); err != nil {
				return err
			}
		}
		if loose {
			if err := dropLoose(t); err != nil {
				return err
			}
		}
		return last(t)
	})
}

func (w *runWriter) writeAll(src rows) error {
	for {
		row, err := src.next()
		if err != nil {
			return err
		}
		if row == nil || len(w.group) > 0 && !bytes.Equal(row[:keySize], w.group[:keySize]) {
			if err := w.endGroup(); err != nil {
				return err
			}
		}
		if row == nil {
			return nil
		}
		w.group = append(w.group, row...)
	}
}

// endGroup adds the rows of one chunk. Of a lane that claims it too often the newest stay.
func (w *runWriter) endGroup() error {
	group := w.group
	w.group = w.group[:0]
	if len(group) > MaxPlaces*rowSize {
		err := w.x.view(func(t tx) { group = thin(t, group) })
		if err != nil {
			return err
		}
	}
	if len(group) > 0 {
		w.head.filter.add(string(group[:keySize]))
	}
	for ; len(group) > 0; group = group[rowSize:] {
		if err := w.add(group[:rowSize]); err != nil {
			return err
		}
	}
	return nil
}

func (w *runWriter) add(row []byte) error {
	if len(w.block) == 0 {
		w.head.fences = append(w.head.fences, row[:keySize]...)
		w.block = make([]byte, 0, rowsInBlock*rowSize)
	}
	w.block = append(w.block, row...)
	w.run.rows++
	if len(w.block) < rowsInBlock*rowSize {
		return nil
	}
	w.blocks, w.block = append(w.blocks, w.block), nil
	if len(w.blocks) < blocksAtOnce {
		return nil
	}
	return w.x.update(w.flush)
}

// flush writes the full blocks.
func (w *runWriter) flush(t tx) error {
	for i, p := range w.blocks {
		if err := put(t, w.run.table(), blockKey(w.first+i), p); err != nil {
			return err
		}
	}
	w.first += len(w.blocks)
	w.blocks = nil
	return nil
}

func (w *runWriter) finish(t tx) error {
	if len(w.block) > 0 {
		w.blocks, w.block = append(w.blocks, w.block), nil
	}
	if err := w.flush(t); err != nil {
		return err
	}
	if err := put(t, w.run.table(), keyFences, w.head.fences); err != nil {
		return err
	}
	return put(t, w.run.table(), keyFilter, w.head.filter)
}

// thin leaves the newest MaxPlaces rows of each lane.
func thin(t tx, group []byte) []byte {
	kept := make([][]byte, 0, MaxPlaces)
	count := map[[32]byte]int{}
	for end := len(group); end > 0; end -= rowSize {
		row := group[end-rowSize : end]
		lane := laneOf(t, decodeSpots(row[keySize:])[0].claim)
		if count[lane]++; count[lane] <= MaxPlaces {
			kept = append(kept, row)
		}
	}
	slices.Reverse(kept)
	return slices.Concat(kept...)
}

// tidy makes a run of tableChunks where that has become long, or has to stand before what
// comes next, and merges runs of which there are many of one length.
func (x *Index) tidy(now bool) error {
	loose, rowsThere := 0, 0
	var runs []run
	err := x.view(func(t tx) {
		runs = getRuns(t)
		loose = getLoose(t)
		if !now && loose < looseMost {
			return
		}
		scan(t, tableChunks, "", func(_ string, p []byte) bool {
			rowsThere += len(p) / spotSize
			return true
		})
	})
	if err == nil && rowsThere > 0 {
		err = x.writeRun(&looseRows{x: x}, rowsThere, nil, true, func(tx) error { return nil })
	}
	for err == nil {
		if err = x.view(func(t tx) { runs = getRuns(t) }); err != nil {
			break
		}
		many := sameLevel(runs)
		if len(many) < runsAtLevel {
			return nil
		}
		err = x.mergeRuns(many)
	}
	return err
}

func (x *Index) mergeRuns(many []run) error {
	var sources []rows
	most := 0
	for _, r := range many {
		sources = append(sources, &runRows{x: x, run: r})
		most += int(r.rows)
	}
	src, err := newMerged(sources...)
	if err != nil {
		return err
	}
	return x.writeRun(src, most, many, false, func(tx) error { return nil })
}

// sameLevel returns the newest runs that are no longer, by powers of runsAtLevel, than the
// last one.
func sameLevel(runs []run) []run {
	if len(runs) == 0 {
		return nil
	}
	most := level(runs[len(runs)-1])
	first := len(runs)
	for first > 0 && level(runs[first-1]) <= most {
		first--
	}
	return runs[first:]
}

func level(r run) int {
	n := 0
	for rows := r.rows / runLeast; rows >= runsAtLevel; rows /= runsAtLevel {
		n++
	}
	return n
}
