package gateway

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/ipfs"
)

// Pin is a pin as commands get it. A published root that has no pin has only Root and Published.
type Pin struct {
	ipfs.Pin
	RequestID string // the pin's ID, which its stored form leaves out
	Published bool
}

// ListPins calls each with every pin, the newest first, and then with the published roots that have none.
func ListPins(ctx context.Context, c *Client, each func(Pin)) (table.State, error) {
	return listPins().Do(ctx, c, struct{}{}, Streams{Output: &pinLines{each: each}})
}

// listPins writes lines of JSON, since a result has a limit.
func listPins() Task[struct{}, table.State] {
	return Task[struct{}, table.State]{Name: "list-pins", Run: func(ctx context.Context, s *bucketvault.Store, _ struct{}, st Streams) (table.State, error) {
		w := bufio.NewWriter(st.Output)
		err := eachPin(ctx, s, json.NewEncoder(w))
		return s.State(), errors.Join(err, w.Flush())
	}}
}

func eachPin(ctx context.Context, r table.Reader, to *json.Encoder) error {
	published, err := roots.Published(ctx, r)
	if err != nil {
		return err
	}
	key := func(c cid.Cid) cid.Cid { return cid.NewCidV1(c.Type(), c.Hash()) }
	listed := map[cid.Cid]bool{} // of the published roots
	for _, root := range published {
		listed[key(root)] = false
	}
	for p, err := range ipfs.Pins(ctx, r) {
		if err != nil {
			return err
		}
		_, is := listed[key(p.Root)]
		if is {
			listed[key(p.Root)] = true
		}
		if err := to.Encode(Pin{p, p.ID, is}); err != nil {
			return err
		}
	}
	for _, root := range published {
		if !listed[key(root)] && err == nil {
			err = to.Encode(Pin{Pin: ipfs.Pin{Root: root}, Published: true})
		}
	}
	return err
}

// pinLines reads what listPins writes.
type pinLines struct {
	each func(Pin)
	rest []byte
}

func (l *pinLines) Write(p []byte) (int, error) {
	for l.rest = append(l.rest, p...); ; {
		line, rest, whole := bytes.Cut(l.rest, []byte("\n"))
		if !whole {
			return len(p), nil
		}
		var pin Pin
		if err := json.Unmarshal(line, &pin); err != nil {
			return 0, fmt.Errorf("%w: %w", ErrOtherVersion, err)
		}
		l.each(pin)
		l.rest = rest
	}
}

// Unpin removes the pin with an ID, or all pins of a root, and returns them with the pins that they had replaced.
func Unpin() Task[string, []Pin] {
	return Task[string, []Pin]{Name: "unpin", Writes: true, Run: func(ctx context.Context, s *bucketvault.Store, name string, _ Streams) (removed []Pin, err error) {
		pins, err := ipfs.Named(ctx, s, name)
		if err != nil {
			return nil, err
		}
		for _, named := range pins {
			gone, err := ipfs.Remove(ctx, s, named.ID)
			if err != nil {
				return removed, err
			}
			for _, p := range gone {
				published, err := ipfs.IsPublished(ctx, s, p.Root)
				if removed = append(removed, Pin{p, p.ID, published}); err != nil {
					return removed, err
				}
			}
		}
		return removed, nil
	}}
}

// Publish makes a complete DAG public.
func Publish() Task[cid.Cid, ipfs.Size] {
	return Task[cid.Cid, ipfs.Size]{Name: "publish", Writes: true, Run: func(ctx context.Context, s *bucketvault.Store, root cid.Cid, _ Streams) (ipfs.Size, error) {
		size, err := ipfs.Publish(ctx, s, root)
		return size, explainMissing(s, root, err)
	}}
}

// Unpublish withdraws a root.
func Unpublish() Task[cid.Cid, struct{}] {
	return Task[cid.Cid, struct{}]{Name: "unpublish", Writes: true, Run: func(ctx context.Context, s *bucketvault.Store, root cid.Cid, _ Streams) (struct{}, error) {
		return struct{}{}, ipfs.Unpublish(ctx, s, root)
	}}
}
