package offline

import (
	"bytes"
	"context"
	"iter"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/recovery/disks"
)

// This file finds the entries that a member had not yet written to files when it stopped: those of its last
// minute. They are in its database, whose bytes are searched without opening it. Only what has a valid
// certificate, or the hash that such an entry names, is taken.

// readRecent fills v.recent with the certified entries that are not complete.
func (v *Vault) readRecent(ctx context.Context, complete map[ident.CID]bool) {
	wanted := map[ident.CID][]*ledger.Link{} // by the CID of the body
	for volume, p := range v.inDatabases(ctx, "\x64cert") {
		l, err := ledger.ParseLink(bytes.Clone(p))
		id := l.Entry.CID()
		if err != nil || l.Cert.IsZero() {
			continue
		}
		if complete[id] || v.recent[id] != nil {
			v.databases[volume] = true
			continue
		}
		if e, err := ledger.ParseEntry(l.Entry); err != nil || e.Vault != v.ID {
			continue
		}
		if e, _, err := v.charters.chain.Verify(l); err == nil {
			v.databases[volume] = true
			if v.recent[id] = &l; e.Kind != ledger.KindHold {
				wanted[e.Body] = append(wanted[e.Body], &l)
			}
		}
	}
	if len(wanted) == 0 {
		return
	}
	for _, p := range v.inDatabases(ctx, "\x64refs", "\x65grant", "\x66device") {
		id := ident.SumDagCBOR(p)
		for _, l := range wanted[id] {
			l.Body = bytes.Clone(p)
		}
		if delete(wanted, id); len(wanted) == 0 {
			return
		}
	}
}

// inDatabases yields the structures in the members' databases whose second key is one of some, as encoded.
// Each comes with its volume, and is valid until the next.
func (v *Vault) inDatabases(ctx context.Context, keys ...string) iter.Seq2[*disks.Volume, []byte] {
	return func(yield func(*disks.Volume, []byte) bool) {
		for _, volume := range v.cfg.Disks.Volumes {
			for window := range windows(ctx, v.cfg.Disks, volume.Votes()) {
				if !eachStructure(window, keys, func(p []byte) bool { return yield(volume, p) }) {
					return
				}
			}
		}
	}
}

// eachStructure looks for maps that begin with "v": 1. It gives up on bytes that are made to be parsed again and again.
func eachStructure(p []byte, keys []string, yield func([]byte) bool) bool {
	const version = "\x61v\x01"
	for work := 8 * len(p); work > 0 && len(p) > 0; {
		at := bytes.Index(p[1:], []byte(version))
		if at < 0 {
			break
		}
		item := p[at:min(len(p), at+maxCharterFile)]
		p = p[at+1:]
		next := string(p[len(version):min(len(p), 16)])
		if !slices.ContainsFunc(keys, func(key string) bool { return strings.HasPrefix(next, key) }) {
			continue
		}
		n, err := wire.ItemLength(item)
		if work -= n; err == nil && !yield(item[:n]) {
			return false
		}
	}
	return true
}
