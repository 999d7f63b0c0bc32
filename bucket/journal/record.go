package journal

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"holdfast/seal"
)

// Record is a record with at least k verified rows.
type Record struct {
	Header
	rows [][]byte // nil where one is missing
}

// complete rebuilds the first so many rows.
func (r Record) complete(n int) error {
	var want []int
	for i, row := range r.rows[:n] {
		if row == nil {
			want = append(want, i)
		}
	}
	if want == nil {
		return nil
	}
	return coderOf(r.Code).Rebuild(r.rows, want)
}

// Section returns the sealed section.
func (r Record) Section() ([]byte, error) {
	if err := r.complete(r.Code.K); err != nil {
		return nil, err
	}
	return slices.Concat(r.rows[:r.Code.K]...)[:r.Sealed], nil
}

// Changes opens the record, and returns what Batch.AddChanges was given for it.
func (r Record) Changes(ids []seal.Identity, keys seal.Keys) ([]byte, error) {
	sealed, err := r.Section()
	if err != nil {
		return nil, fmt.Errorf("decode the record at %d in log %d: %w", r.At.Offset, r.At.Log, err)
	}
	return r.changesIn(bytes.NewReader(sealed), ids, keys)
}

func (h Header) changesIn(sealed io.ReaderAt, ids []seal.Identity, keys seal.Keys) (changes []byte, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("open the record at %d in log %d: %w", h.At.Offset, h.At.Log, err)
		}
	}()
	section, chunks, err := h.openSection(sealed, ids)
	if err != nil {
		return nil, err
	}
	for _, c := range chunks {
		if c.Kind != seal.KindTree {
			continue
		}
		if len(changes)+int(c.Plain) > MaxSealed {
			return nil, seal.ErrTooLarge
		}
		plain, err := section.ReadChunk(nil, c)
		if err == nil {
			err = keys.Check(c.Kind, c.ID, plain)
		}
		if err != nil {
			return nil, err
		}
		changes = append(changes, plain...)
	}
	return changes, nil
}

// openSection returns the section with its directory.
func (h Header) openSection(sealed io.ReaderAt, ids []seal.Identity) (*seal.Section, []seal.Row, error) {
	head := make([]byte, min(int(h.Sealed), seal.HeadSize))
	if _, err := sealed.ReadAt(head, 0); err != nil {
		return nil, nil, err
	}
	key, err := seal.UnwrapHead(head, ids)
	if err != nil {
		return nil, nil, err
	}
	section, err := seal.OpenSectionWithKey(sealed, int64(h.Sealed), key)
	if err != nil {
		return nil, nil, err
	}
	chunks, err := section.Directory()
	return section, chunks, err
}
