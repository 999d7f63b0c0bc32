package ipfs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math"
	"net/netip"
	"strings"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// Refusals.
var (
	ErrNoPin        = errors.New("no such pin")
	ErrNotPublished = errors.New("the root is not published")
)

// Status says how far a pin has come.
type Status string

// The states of a pin.
const (
	Queued Status = "queued"
	Pinned Status = "pinned" // every block is durable
	Failed Status = "failed"
)

// Pin is a request to keep a DAG. Its JSON form is stored.
type Pin struct {
	ID      string            `json:"-"`
	Root    cid.Cid           `json:"root"`
	Name    string            `json:"name,omitempty"`
	Origins []string          `json:"origins,omitempty"`
	Meta    map[string]string `json:"meta,omitempty"`
	From    netip.Addr        `json:"from,omitzero"` // where the request came from; zero counts as a public address
	Created time.Time         `json:"created"`       // no two pins have the same
	Status  Status            `json:"status"`
	Why     string            `json:"why,omitempty"`    // it has failed, or waits; may hold foreign text
	Blocks  int64             `json:"blocks,omitempty"` // once it is pinned
	Bytes   int64             `json:"bytes,omitempty"`

	// A complete pin that is replaced stays until its successor is complete or removed.
	Replaces   string  `json:"replaces,omitempty"`   // the ID of the pin that stays for this one
	ReplacedBy cid.Cid `json:"replaced_by,omitzero"` // the root of this pin's successor
}

// Replaced reports whether the pin only keeps its root for a successor. Its request no longer exists.
func (p Pin) Replaced() bool { return p.ReplacedBy.Defined() }

func decodePin(o *bucket.Object) (p Pin, err error) {
	p.ID = strings.TrimPrefix(o.Key, pinRows)
	if err := json.Unmarshal([]byte(roots.Note(o)), &p); err != nil {
		return p, fmt.Errorf("read pin %q: %w", p.ID, err)
	}
	return p, nil
}

func findPin(b *bucket.Bucket, id string) (Pin, error) {
	if !bucket.ValidKey(pinRows + id) {
		return Pin{}, ErrNoPin
	}
	o, err := find(b, pinRows+id)
	if err != nil {
		return Pin{}, err
	} else if o == nil {
		return Pin{}, ErrNoPin
	}
	return decodePin(o)
}

// findRequest is findPin without the replaced pins.
func findRequest(b *bucket.Bucket, id string) (Pin, error) {
	p, err := findPin(b, id)
	if err == nil && p.Replaced() {
		return Pin{}, ErrNoPin
	}
	return p, err
}

func (e editor) putPin(p Pin) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return cmp.Or(e.set(pinRows+p.ID, string(text)), e.noteChange(p.ID))
}

// numberPin sets the time, and an ID that sorts before those of all other pins.
func (e editor) numberPin(p *Pin) error {
	p.Created = e.Now()
	page, err := e.List(bucket.Query{Prefix: pinRows, Max: 1})
	if err != nil {
		return err
	}
	for _, o := range page.Items {
		newest, err := decodePin(o)
		if err != nil {
			return err
		}
		if !p.Created.After(newest.Created) {
			p.Created = newest.Created.Add(time.Millisecond)
		}
	}
	p.ID = fmt.Sprintf("%016x-%x", math.MaxInt64-p.Created.UnixMilli(), e.tx.Number())
	return nil
}

// advancePin stores what has become of a queued pin.
func (e editor) advancePin(p Pin) error {
	if now, err := findPin(e.Bucket, p.ID); err != nil || now.Status != Queued {
		return err
	}
	if p.Status == Pinned {
		if _, err := e.removePin(p.Replaces); err != nil {
			return err
		}
		p.Replaces = ""
	}
	return e.putPin(p)
}

// removePin removes a pin, if there is one, and the pin that stays for it. It returns them.
func (e editor) removePin(id string) ([]Pin, error) {
	p, err := findPin(e.Bucket, id)
	if errors.Is(err, ErrNoPin) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if err := e.dropPin(p); err != nil {
		return nil, err
	}
	replaced, err := e.removePin(p.Replaces)
	return append([]Pin{p}, replaced...), err
}

func (e editor) dropPin(p Pin) error {
	if p.Status == Pinned {
		if err := e.set(releasedRows+rootText(p.Root), ""); err != nil {
			return err
		}
	}
	return cmp.Or(e.remove(pinRows+p.ID), e.noteChange(p.ID))
}

// replacePin ends a request in favour of a new one. The last complete pin before that stays, however many have failed since.
func (e editor) replacePin(id string, successor *Pin) error {
	last, err := findRequest(e.Bucket, id)
	if err != nil {
		return err
	}
	if last.Status != Pinned {
		if err := e.dropPin(last); err != nil {
			return err
		}
		if last, err = findPin(e.Bucket, last.Replaces); errors.Is(err, ErrNoPin) {
			return nil
		} else if err != nil {
			return err
		}
	}
	last.ReplacedBy, successor.Replaces = successor.Root, last.ID
	return e.putPin(last)
}

// Queue adds a pin that a Fetching has yet to complete. If replaces is not empty, that request ends at once.
func Queue(ctx context.Context, s table.Store, p Pin, replaces string) (Pin, error) {
	p.Status = Queued
	err := update(ctx, s, func(e editor) error {
		if err := e.numberPin(&p); err != nil {
			return err
		}
		if replaces != "" {
			if err := e.replacePin(replaces, &p); err != nil {
				return err
			}
		}
		return e.putPin(p)
	})
	return p, err
}

// Unpin removes a pin, with the one that it has replaced, and no block. A replaced pin gives ErrNoPin.
func Unpin(ctx context.Context, s table.Store, id string) error {
	return update(table.MakingRoom(ctx), s, func(e editor) error {
		_, err := findRequest(e.Bucket, id)
		if err == nil {
			_, err = e.removePin(id)
		}
		return err
	})
}

// Remove is Unpin for any pin, also a replaced one. It returns the pins that it has removed, which may be none.
func Remove(ctx context.Context, s table.Store, id string) (removed []Pin, err error) {
	err = update(table.MakingRoom(ctx), s, func(e editor) error {
		removed, err = e.removePin(id)
		return err
	})
	return removed, err
}

// GetPin returns a pin that is not replaced, or ErrNoPin.
func GetPin(ctx context.Context, r table.Reader, id string) (p Pin, err error) {
	err = bucket.View(ctx, r, Bucket, func(b *bucket.Bucket) error {
		p, err = findRequest(b, id)
		return err
	})
	if errors.Is(err, bucket.ErrNoBucket) {
		err = ErrNoPin
	}
	return p, err
}

// Pins yields all pins, replaced ones too, the newest first. Nothing follows an error.
func Pins(ctx context.Context, r table.Reader) iter.Seq2[Pin, error] {
	return func(yield func(Pin, error) bool) {
		for o, err := range roots.Objects(ctx, r, pinRows) {
			var p Pin
			if err == nil {
				p, err = decodePin(o)
			}
			if !yield(p, err) || err != nil {
				return
			}
		}
	}
}

// SameRoot reports whether two CIDs differ in their version at most.
func SameRoot(a, b cid.Cid) bool { return a.Type() == b.Type() && string(a.Hash()) == string(b.Hash()) }

// Measure counts the distinct blocks of a DAG, and fails with a dag.MissingError unless all are in the source.
// It reads only the blocks that have links. Visit may be nil.
func Measure(ctx context.Context, s dag.Source, root cid.Cid, limits dag.Limits, visit func(dag.Block) error) (size Size, err error) {
	w := dag.Walker{Source: s, Limits: limits, Seen: dag.Set{}, LinksOnly: true}
	err = w.Walk(ctx, func(b dag.Block) error {
		size.add(b)
		if visit == nil {
			return nil
		}
		return visit(b)
	}, root)
	return size, err
}

// keep is the one way in which a root comes to be pinned or published. Check must find all its blocks
// in the table. Record runs in a transaction before which no row has been collected since check began.
func keep(ctx context.Context, s table.Store, check func() error, record func(editor) error) error {
	for {
		swept, err := counter(ctx, s, sweptRow)
		if err != nil {
			return err
		}
		if err := check(); err != nil {
			return err
		}
		err = update(ctx, s, func(e editor) error {
			if err := e.exclude(sweptRow, swept, rootedRow); err != nil {
				return err
			}
			return record(e)
		})
		if !errors.Is(err, errRaced) {
			return err
		}
	}
}
