package ipfs

import (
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

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/table"
	"holdfast/internal/gateway/ipfs/dag"
	"holdfast/internal/gateway/ipfs/roots"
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
	Why     string            `json:"why,omitempty"`    // it has failed; may hold foreign text
	Blocks  int64             `json:"blocks,omitempty"` // once it is pinned
	Bytes   int64             `json:"bytes,omitempty"`
}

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

func (e editor) putPin(p Pin) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return e.set(pinRows+p.ID, string(text))
}

// addPin sets the time, and an ID that sorts before those of all other pins.
func (e editor) addPin(p *Pin) error {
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
	return e.putPin(*p)
}

func (e editor) removePin(id string) error {
	p, err := findPin(e.Bucket, id)
	if err == nil && p.Status == Pinned {
		err = e.set(releasedRows+rootText(p.Root), "")
	}
	if err != nil {
		return err
	}
	return e.remove(pinRows + id)
}

// Queue adds a pin that Fetch has yet to complete. If replaces is not empty, it removes that pin at once.
func Queue(ctx context.Context, s table.Store, p Pin, replaces string) (Pin, error) {
	p.Status = Queued
	err := update(ctx, s, func(e editor) error {
		if err := e.addPin(&p); err != nil || replaces == "" {
			return err
		}
		return e.removePin(replaces)
	})
	return p, err
}

// Unpin removes a pin, and no block.
func Unpin(ctx context.Context, s table.Store, id string) error {
	return update(ctx, s, func(e editor) error { return e.removePin(id) })
}

// GetPin returns a pin, or ErrNoPin.
func GetPin(ctx context.Context, r table.Reader, id string) (p Pin, err error) {
	err = bucket.View(ctx, r, Bucket, func(b *bucket.Bucket) error {
		p, err = findPin(b, id)
		return err
	})
	if errors.Is(err, bucket.ErrNoBucket) {
		err = ErrNoPin
	}
	return p, err
}

// Pins yields all pins, the newest first. Nothing follows an error.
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
