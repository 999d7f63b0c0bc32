package keptstore

import (
	"io"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/layout"
	"holdfast/store/backupdir"
)

// This file holds the rule of what shows that the owner's backups go on.
//
// SPEC: A backup has arrived when its entry and all its objects are there.

// maxParsed bounds the memory for an entry. A longer one counts as one that cannot be parsed.
const maxParsed = 4 << 20

// isSignOfBackups reports whether a version's file is the entry of a whole snapshot, or the note of an idle gateway.
// It looks for the shards that the entry introduces. A run stores older ones before it, and the check looks for those.
// An entry that cannot be parsed counts, since the owner may have a later release.
func (t *txn) isSignOfBackups(file string) bool {
	name, _ := backupdir.SplitKeptPath(file)
	vault, o, _ := layout.Parse(name)
	if o.Kind != layout.Entry || o.Spare {
		return strings.HasPrefix(name, idleNotes)
	}
	link, err := t.readLink(file)
	var entry struct {
		Kind ledger.Kind `cbor:"kind"`
	}
	if err != nil || wire.Decode(link.Entry.Object, &entry) != nil {
		return true
	}
	if entry.Kind != ledger.KindSnapshot {
		return false
	}
	body, err := ledger.ParseSnapshotBody(link.Body)
	if err != nil {
		return true
	}
	return !body.Partial && t.hasShards(vault, body)
}

func (t *txn) readLink(file string) (ledger.Link, error) {
	if part, isArriving := t.arrivals[file]; isArriving {
		file = part
	}
	f, err := t.root.Open(file)
	if err != nil {
		return ledger.Link{}, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxParsed))
	if err != nil {
		return ledger.Link{}, err
	}
	return ledger.ParseLink(content)
}

func (t *txn) hasShards(vault ident.CID, body ledger.SnapshotBody) bool {
	segments, err := body.ParseSegments()
	for _, s := range segments {
		for row := range int(s.Descriptor.K) {
			if !t.isTaken(layout.Object{Kind: layout.Shard, ID: s.CID, Number: row}.Name(vault)) {
				return false
			}
		}
	}
	return err == nil
}
