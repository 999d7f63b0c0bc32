package commits

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"holdfast/bucket/table"
	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/content"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// ReadRow implements tablestore.Ledger.
func (l *Ledger) ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error {
	err := l.describe(ctx, segment)
	if err == nil {
		err = l.rows.ReadRow(ctx, segment, row, offset, dst)
	}
	if errors.Is(err, object.ErrLost) && !errors.Is(err, object.ErrOutOfReach) {
		err = LostError{err, Read{segment, row, offset, len(dst)}}
	}
	if err != nil {
		return fmt.Errorf("read segment %.8s: %w", segment.Hex(), err)
	}
	return nil
}

// ReadUnproven implements tablestore.UnprovenReader.
func (l *Ledger) ReadUnproven(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte, late func()) error {
	if err := l.describe(ctx, segment); err != nil {
		return err
	}
	return l.rows.ReadUnproven(ctx, segment, row, offset, dst, late)
}

// IsNear implements tablestore.Nearby.
func (l *Ledger) IsNear(segment ident.CID, row int) bool {
	at, _ := l.places.get(segment)
	return l.rep.Line != nil && row < len(at.nodes) && l.rep.Line.IsNear(at.nodes[row])
}

// Confirm implements tablestore.UnprovenReader.
func (l *Ledger) Confirm(ctx context.Context, segment ident.CID, row int, offset int64, got []byte) {
	l.rows.Confirm(ctx, segment, row, offset, got)
}

// Read is what one call of ReadRow has asked for.
type Read struct {
	Segment ident.CID `json:"segment,omitzero"`
	Row     int       `json:"row"`
	Offset  int64     `json:"offset"`
	Length  int       `json:"length"`
}

// LostError is also table.ErrLost, which the doors of a gateway know.
type LostError struct {
	error
	Read Read
}

func (e LostError) Unwrap() []error { return []error{e.error, table.ErrLost} }

// describe makes sure that a segment's place and descriptor are known. It waits for the replica only
// if the segment was not looked for yet, or the cache has lost its entry's body.
func (l *Ledger) describe(ctx context.Context, segment ident.CID) error {
	at, known := l.places.get(segment)
	if at.descriptor != nil {
		return nil
	}
	if known {
		if body, cached := (&history.History{Dir: l.places.cacheDir}).CachedBody(*at.entry); cached {
			return l.places.describe(body)
		}
	}
	l.using.Lock()
	defer l.using.Unlock()
	if at, known = l.places.get(segment); !known {
		if err := l.seek(ctx, segment); err != nil {
			return err
		}
		if at, known = l.places.get(segment); !known {
			return ErrUnknown
		}
	}
	body, err := l.rep.Body(ctx, *at.entry)
	if err != nil {
		return err
	}
	return l.places.describe(body)
}

func (l *Ledger) newReader() *object.Reader {
	if l.rep.Copy != nil {
		return object.NewReader(l.rep.Copy.Attach(object.ReaderConfig{}))
	}
	options := l.rep.Options
	var named sync.Map // nodes
	return object.NewReader(object.ReaderConfig{
		Locate: l.locate, Holder: l.holder, Line: impatient{l.rep.Line}, Stragglers: l.rep.Stragglers,
		Fault: func(node ident.PublicKey, ref shardrpc.Ref, err error) {
			if !errors.Is(err, shardrpc.ErrLied) && !errors.Is(err, shardrpc.ErrCorrupt) {
				return
			}
			options.Log.Warn("a node sent corrupt data; other shards are used", "node", node.String(), "shard", ref.String())
			if _, again := named.LoadOrStore(node, true); !again && options.Serves { // a gateway shows only warnings
				l.rep.Warn("node %v sent corrupt data, so other nodes were read; next: %v", node, remedy.Command{"check", "--read-data"})
			}
		},
	})
}

func (l *Ledger) locate(segment ident.CID) (object.Location, error) {
	at, _ := l.places.get(segment)
	if at.descriptor == nil { // it was released just now
		return object.Location{}, ErrUnknown
	}
	d, err := erasure.ParseDescriptor(at.descriptor)
	return object.Location{Descriptor: d, Nodes: at.nodes, Others: func() [][]ident.PublicKey { return l.others(segment, *at.entry) }}, err
}

// others returns all nodes that may have a segment's shards, for a read that its holders have failed.
func (l *Ledger) others(segment ident.CID, entry history.Link) [][]ident.PublicKey {
	l.using.Lock()
	defer l.using.Unlock()
	if _, cached := l.rep.History.CachedBody(entry); !cached {
		return nil
	}
	segs, err := segments.OfEntry(context.Background(), l.rep, entry, l.rep.History.Introduced.Entries[entry.CID].First)
	if err != nil || l.rep.Index.AddSegments(entry.CID, segs) != nil {
		return nil
	}
	return content.New(l.rep).Others(segment)()
}

// impatient is a line that does not wait for the network to come back: a client waits for each read.
type impatient struct{ *replica.Line }

// Await implements object.Line.
func (impatient) Await(context.Context) error { return poll.ErrNetwork }
