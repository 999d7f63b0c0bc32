package drain

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/node/nodeconfig"
	"holdfast/node/release"
	"holdfast/p2p/notice/partial"
)

// This file holds what a Giver remembers over a restart. Only the node writes it.

const (
	giverName      = "run/drains"
	giverLimit     = 64 << 10
	mostPastDrains = 64
)

type giverFile struct {
	Partial PartialStatus `json:"partial,omitzero"` // Moved counts the positions below Next
	Next    int64         `json:"next,omitempty"`
	Stalls  int           `json:"stalls,omitempty"` // ranges in a row of which nothing has moved
	Trash   time.Duration `json:"trash,omitempty"`  // the longest trash time of the shards that have moved

	Drains []release.PastDrain `json:"drains,omitempty"` // full ones; the last has no end while it lasts
}

func readGiverFile(dir string) (f giverFile, err error) {
	text, err := nodeconfig.ReadOptional(filepath.Join(dir, giverName), giverLimit)
	if err != nil || text == nil {
		return f, err
	}
	if err := json.Unmarshal(text, &f); err != nil {
		return giverFile{}, fmt.Errorf("read %s: %w", giverName, err)
	}
	return f, nil
}

func (f giverFile) write(dir string) error {
	text, err := json.Marshal(f)
	if err == nil {
		err = atomicfile.WriteOwned(filepath.Join(dir, giverName), append(text, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("record the drain: %w", err)
	}
	return nil
}

func (g *Giver) file() giverFile {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.saved
}

// closeRange saves a state in which no range is offered.
func (g *Giver) closeRange(f giverFile) error {
	if err := f.write(g.Dir); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.saved, g.offered, g.moved = f, partial.Drain{}, 0
	return nil
}

// PastDrains returns the full drains that were cancelled.
func (g *Giver) PastDrains() []release.PastDrain {
	return slices.DeleteFunc(slices.Clone(g.file().Drains), func(d release.PastDrain) bool { return d.Until.IsZero() })
}

// noteFullDrain records when a full drain begins and ends. Since is zero while there is none.
func (g *Giver) noteFullDrain(since time.Time) error {
	f := g.file()
	last := len(f.Drains) - 1
	lasts := last >= 0 && f.Drains[last].Until.IsZero()
	now := g.Now().UTC()
	// An end that was dated by a clock far ahead would count as the node's choice for all that time.
	endsAhead := last >= 0 && f.Drains[last].Since.Before(now) && f.Drains[last].Until.After(now)
	isCancelled := lasts && since.IsZero()
	switch {
	case isCancelled, endsAhead:
		f.Drains = slices.Clone(f.Drains)
		f.Drains[last].Until = now
	case !lasts && !since.IsZero():
		f.Drains = append(slices.Clone(f.Drains[max(last+2-mostPastDrains, 0):]), release.PastDrain{Since: since})
	default:
		return nil
	}
	return g.closeRange(f)
}
