package check

import (
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// This file names the files and objects that a check cannot read.

// maxNamed bounds Health.Damaged, at about 400 MiB.
const maxNamed = 1 << 20

// name notes an item that cannot be read whole.
func (h *Health) name(d datakind.Damage) {
	h.Kinds.Of(d.Kind).Damaged = true
	if h.DamagedCount++; len(h.Damaged) < maxNamed {
		h.Damaged = append(h.Damaged, d)
	}
}

// namer names the damaged files of one snapshot.
type namer struct {
	session *vault.Session
	health  *Health
	snap    catalog.Snapshot
	objects map[string]ident.CID // by path; nil until one is named
}

func (n *namer) name(ctx context.Context, path string, failure error) {
	if n.health.isIndexAway && errors.Is(failure, object.ErrUnknownChunk) {
		failure = object.ErrOutOfReach
	}
	lost := errors.Is(failure, object.ErrLost) || !outOfReach(failure)
	d := datakind.Damage{Kind: n.snap.Kind(), Snapshot: n.snap.ID(), Name: path, Lost: lost}
	if d.Kind == datakind.Objects {
		if id := n.object(ctx, path); id.Defined() {
			d.ID = id.String()
		}
	}
	n.health.nameOnce(n.snap.Link.Entry.Lane, d)
}

// fileOfLane is a file or object, in whichever snapshots of a device.
type fileOfLane struct {
	lane     ident.PublicKey
	path, id string
}

// nameOnce notes a file of a snapshot. Of several snapshots with the same damaged path it keeps the newest, and counts all.
func (h *Health) nameOnce(lane ident.PublicKey, d datakind.Damage) {
	file := fileOfLane{lane, d.Name, d.ID}
	if i, named := h.named[file]; named {
		d.Snapshots, d.Lost = h.Damaged[i].Snapshots+1, d.Lost || h.Damaged[i].Lost
		h.Damaged[i] = d
		return
	}
	if d.Snapshots = 1; len(h.Damaged) < maxNamed {
		h.named[file] = len(h.Damaged)
	}
	h.name(d)
}

// object returns the CID of the object at a path, or the zero one. The check has only a brief form of the snapshot.
func (n *namer) object(ctx context.Context, path string) ident.CID {
	if n.objects == nil {
		whole, _ := n.session.Catalog.Open(ctx, n.snap.Link) // without it, the name has to do
		n.objects = whole.ObjectsByPath()
	}
	return n.objects[path]
}

// nameTree names what is in a snapshot whose folders cannot be read: each of its objects, or else its root.
func (n *namer) nameTree(ctx context.Context, failure error) {
	paths := []string{"/"}
	if n.snap.Kind() == datakind.Objects {
		if n.object(ctx, "/"); len(n.objects) > 0 {
			paths = slices.Sorted(maps.Keys(n.objects))
		}
	}
	for _, path := range paths {
		n.name(ctx, path, failure)
	}
}

// tryShort reads a chunk if all its places are in segments that are short of shards, and returns why that fails.
func (h *Health) tryShort(ctx context.Context, v snapshot.Source, row []byte, places []index.Place) error {
	if len(places) == 0 && len(h.short) > 0 { // the index that lists it may be among them
		return object.ErrOutOfReach
	}
	if len(places) == 0 {
		return object.ErrUnknownChunk
	}
	if slices.ContainsFunc(places, func(p index.Place) bool { _, short := h.short[p.Segment]; return !short }) {
		return nil
	}
	if !slices.ContainsFunc(places, func(p index.Place) bool { return h.unread[p.Segment] == nil }) {
		return h.unread[places[0].Segment]
	}
	err := v.Chunks(ctx, row, func(int, []byte) error { return nil })
	for _, p := range places {
		if err != nil && (h.short[p.Segment] || !errors.Is(err, object.ErrLost)) {
			h.unread[p.Segment] = err
		}
	}
	return err
}
