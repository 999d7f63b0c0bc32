package memvault

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// Mode is how a node behaves.
type Mode int

// The modes of a node.
const (
	Up      Mode = iota
	Down         // calls fail at once
	Hung         // calls wait until their context ends, or the mode changes
	Lying        // it confirms everything, ignores fences, lists too much and delivers wrong bytes
	Leaving      // it refuses appends
	Full         // it refuses appends
)

// AppendBehindGap is the name under which Vault.Calls counts the appends that began behind the end of their log.
const AppendBehindGap = "Append behind a gap"

// Node is a holder of logs and shards.
type Node struct {
	tablestore.Seat
	vault *Vault

	// The vault's lock guards the rest.
	mode       Mode
	quota      int64 // 0 for none
	kept       int64 // room beyond the quota, for appends that free space
	mostOpen   int64 // 0 for no limit
	changed    chan struct{}
	files      map[logs.Name]*file
	shards     map[shardID][]byte
	nonces     map[shardID][16]byte
	fenced     map[ident.PublicKey]uint64
	abandoned  uint64 // the highest epoch, of any lane
	heard      map[ident.PublicKey]time.Time
	generation uint64
}

type shardID struct {
	segment ident.CID
	index   int
}

type file struct {
	data    []byte
	written time.Time
	closed  []ident.CID // segments whose shard here begins with it
}

// Set changes how the node behaves.
func (n *Node) Set(m Mode) {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	if n.mode = m; n.changed != nil {
		close(n.changed)
		n.changed = nil
	}
}

// Limit lets the node refuse appends that leave too little of a quota for closing the logs.
func (n *Node) Limit(quota int64) {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	n.quota = quota
}

// Keep gives the node so much room besides its quota, which only appends that free space may use.
func (n *Node) Keep(room int64) {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	n.kept = room
}

// LimitOpen lets the node refuse appends beyond so many bytes of logs that no committed segment has.
func (n *Node) LimitOpen(most int64) {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	n.mostOpen = most
}

func (n *Node) overflows(more int64) bool {
	if n.mostOpen == 0 {
		return false
	}
	for _, f := range n.files {
		if !n.covered(f) {
			more += int64(len(f.data))
		}
	}
	return more > n.mostOpen
}

func (n *Node) room(frees bool) int64 {
	if n.quota == 0 {
		return math.MaxInt64
	}
	free := n.quota
	if frees {
		free += n.kept
	}
	for _, row := range n.shards {
		free -= int64(len(row))
	}
	for _, f := range n.files {
		if f.closed == nil {
			free -= 2 * int64(len(f.data))
		}
	}
	return max(free/2, 0)
}

// Wipe lets the node forget everything, its fences too.
func (n *Node) Wipe() {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	n.wipe()
}

func (n *Node) wipe() {
	n.files, n.shards, n.nonces = map[logs.Name]*file{}, map[shardID][]byte{}, map[shardID][16]byte{}
	n.fenced, n.heard, n.generation = map[ident.PublicKey]uint64{}, map[ident.PublicKey]time.Time{}, 0
	n.abandoned = 0
}

// Uncovered returns copies of the logs that no committed segment has.
func (n *Node) Uncovered() map[logs.Name][]byte {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	all := map[logs.Name][]byte{}
	for name, f := range n.files {
		if !n.covered(f) {
			all[name] = bytes.Clone(f.data)
		}
	}
	return all
}

// Abandon lets the node refuse new bytes of the epochs up to one.
func (n *Node) Abandon(epoch uint64) {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	n.abandoned = epoch
}

// Plant stores a log, as a handover does.
func (n *Node) Plant(name logs.Name, data []byte) {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	n.files[name] = &file{data: data, written: time.Now()}
}

func (n *Node) answers() bool { return n.mode != Down && n.mode != Hung }

func (n *Node) covered(f *file) bool {
	return slices.ContainsFunc(f.closed, func(s ident.CID) bool { _, ok := n.vault.segments[s]; return ok })
}

func (n *Node) erase(segment ident.CID) {
	maps.DeleteFunc(n.shards, func(id shardID, _ []byte) bool { return id.segment == segment })
	maps.DeleteFunc(n.files, func(_ logs.Name, f *file) bool { return slices.Contains(f.closed, segment) })
}

// holder implements logs.Holder.
type holder struct {
	client *Client
	*Node
}

func (h holder) call(ctx context.Context, method string, effect func() error) error {
	return h.client.overLine(ctx, func() error { return h.arrive(ctx, method, effect) })
}

func (h holder) arrive(ctx context.Context, method string, effect func() error) error {
	for {
		var changed chan struct{}
		err := h.client.call(ctx, method, func() error {
			if h.answers() {
				return effect()
			}
			if h.mode == Hung && h.changed == nil {
				h.changed = make(chan struct{})
			}
			changed = h.changed
			return ErrDown
		})
		if changed == nil {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (h holder) Append(ctx context.Context, name logs.Name, offset int64, p []byte) error {
	return h.call(ctx, "Append", func() error {
		f := h.files[name]
		if f == nil {
			f = &file{}
		}
		size := int64(len(f.data))
		if offset > size && h.mode == Up {
			h.vault.calls[AppendBehindGap]++
		}
		known := f.data[min(offset, size):min(offset+int64(len(p)), size)]
		switch grows := len(known) < len(p); {
		case h.mode == Lying:
			return nil
		case !name.Valid() || name.Lane != h.client.Device.Public() || len(p) > logs.MaxAppend || offset+int64(len(p)) > logs.MaxSize:
			return errors.New("the append is not allowed")
		case name.Epoch <= h.fenced[name.Lane]:
			return logs.ErrFenced
		case offset > size || !bytes.HasPrefix(p, known) || grows && f.closed != nil:
			return logs.ErrDiverged
		case grows && h.mode == Leaving, grows && name.Epoch <= h.abandoned:
			return logs.ErrLeaving
		case grows && h.mode == Full, grows && h.overflows(int64(len(p)-len(known))), int64(len(p)-len(known)) > h.room(logs.IsFreeing(ctx)):
			return logs.ErrFull
		}
		f.data, f.written = append(f.data, p[len(known):]...), time.Now()
		h.files[name], h.heard[name.Lane] = f, time.Now()
		return nil
	})
}

func (h holder) Fence(ctx context.Context, lane ident.PublicKey, epoch uint64, order ident.Signed) error {
	return h.call(ctx, "Fence", func() error {
		if lane != h.client.Device.Public() {
			o, err := logs.VerifyOrder(order, h.vault.terms.Owner, h.vault.terms.Vault)
			if err != nil || o.Device != h.client.Device.Public() {
				return logs.ErrOrder
			}
			if o.Generation < h.generation {
				return logs.ErrFenced
			}
			h.generation = o.Generation
		}
		h.fenced[lane] = max(h.fenced[lane], epoch)
		return nil
	})
}

func (h holder) List(ctx context.Context, q logs.Query) (l logs.Listing, err error) {
	err = h.call(ctx, "List", func() error {
		lane := q.From.Lane
		l = logs.Listing{Fenced: h.fenced[lane], Abandoned: h.abandoned, Silent: -1}
		if !h.heard[lane].IsZero() {
			l.Silent = time.Since(h.heard[lane]).Milliseconds()
		}
		if q.Writer && lane == h.client.Device.Public() {
			h.heard[lane], l.Room = time.Now(), h.room(false)
			l.ForFreeing = h.room(true) - l.Room
		}
		for name, f := range h.files {
			if name.Lane == lane && name.Compare(q.From) >= 0 && !(q.Uncovered && h.covered(f)) {
				l.Files = append(l.Files, logs.File{Name: name, Size: int64(len(f.data)), Written: f.written.UnixMilli(), Covered: h.covered(f)})
			}
		}
		slices.SortFunc(l.Files, func(a, b logs.File) int { return a.Compare(b.Name) })
		l.Files, l.More = l.Files[:min(len(l.Files), logs.MaxListed)], len(l.Files) > logs.MaxListed
		if h.mode == Lying {
			l.Fenced, l.Silent = 0, 0
			for i := range l.Files {
				l.Files[i].Size += 1000
			}
		}
		return nil
	})
	return l, err
}

func (h holder) Read(ctx context.Context, name logs.Name, offset, size int64) (p []byte, err error) {
	err = h.call(ctx, "Read", func() error {
		f := h.files[name]
		switch {
		case size > logs.MaxAppend:
			return errors.New("the read is too long")
		case h.mode == Lying:
			p = bytes.Repeat([]byte{7}, int(size))
		case f == nil || offset+size > int64(len(f.data)):
			return logs.ErrNotFound
		default:
			p = bytes.Clone(f.data[offset : offset+size])
		}
		return nil
	})
	return p, err
}

func (h holder) Close(ctx context.Context, name logs.Name, c logs.Closing) error {
	return h.call(ctx, "Close", func() error {
		id, f := shardID{ident.SumDagCBOR(c.Descriptor), c.Index}, h.files[name]
		row := h.shards[id]
		switch {
		case h.mode == Lying:
			return nil
		case name.Lane != h.client.Device.Public() && name.Copy == 0 && name.Epoch > h.fenced[name.Lane]:
			return errors.New("the log of another lane is not fenced")
		case row == nil && (f == nil || c.Size > int64(len(f.data))):
			return logs.ErrNotFound
		case row == nil:
			row = slices.Concat(f.data[:c.Size], c.Suffix)
		}
		if err := h.store(c.Nonce, c.Index, c.Descriptor, row); err != nil {
			return err
		}
		if f != nil && bytes.HasPrefix(row, f.data) {
			f.closed = append(f.closed, id.segment)
		}
		return nil
	})
}

func (h holder) Put(ctx context.Context, nonce [16]byte, index int, descriptor, row []byte) error {
	return h.call(ctx, "Put", func() error {
		if h.mode == Leaving {
			return logs.ErrLeaving
		}
		return h.store(nonce, index, descriptor, bytes.Clone(row))
	})
}

func (n *Node) store(nonce [16]byte, index int, descriptor, row []byte) error {
	d, err := erasure.ParseDescriptor(descriptor)
	if err != nil {
		return err
	}
	if d.RowSize() != int64(len(row)) || d.Shards[index] != ident.SumRaw(row) {
		return logs.ErrDiverged
	}
	id := shardID{ident.SumDagCBOR(descriptor), index}
	n.shards[id], n.nonces[id] = row, nonce
	return nil
}

// Shard returns the node's row of a segment, which must not be changed, or nil. It ignores the node's mode.
func (n *Node) Shard(segment ident.CID, row int) []byte {
	n.vault.mu.Lock()
	defer n.vault.mu.Unlock()
	return n.shards[shardID{segment, row}]
}
