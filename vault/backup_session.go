package vault

import (
	"context"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/catalog"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/straggler"
	"holdfast/vault/segments"
)

// This file holds the methods by which a Session satisfies the interfaces of a backup's parts. Each part declares what
// it uses, and backup.go wires them. The index, the history and the weights may be replaced, so no part keeps them.

func (s *Session) now() time.Time               { return s.Options.Now() }
func (s *Session) index() *index.Index          { return s.Index }
func (s *Session) history() *history.History    { return s.History }
func (s *Session) catalog() *catalog.Catalog    { return s.Catalog }
func (s *Session) weights() holders.Weights     { return s.Holders.Weights }
func (s *Session) stragglers() *straggler.Watch { return s.Stragglers }
func (s *Session) minShards() int               { return s.Holders.MinShards() }

func (s *Session) isReleased(segment ident.CID) bool { return s.Releases.Segments[segment] }
func (s *Session) isForgotten(entry ident.CID) bool  { return s.Releases.IsForgotten(entry) }
func (s *Session) dataRows(seg index.Segment) int    { return segments.DataRows(s.Replica, seg) }

func (s *Session) isPartial(ctx context.Context, l history.Link) (bool, error) {
	return segments.IsPartial(ctx, s.Replica, l)
}

func (s *Session) descriptorOf(ctx context.Context, segment ident.CID) (erasure.Descriptor, error) {
	found, err := segments.Descriptors(ctx, s.Replica, []ident.CID{segment})
	return found[segment], err
}

// neededEntries returns the entries of a lane whose segments a snapshot at some height may need.
func (s *Session) neededEntries(ctx context.Context, lane ident.PublicKey, height int64) ([]history.Link, error) {
	return segments.Needed(ctx, s.Replica, lane, height)
}

// loadIndex enters the index parts of some entries. Missing says why some are out of reach.
func (s *Session) loadIndex(ctx context.Context, links []history.Link) (all segments.Numbered, missing, err error) {
	r := s.Content.Reader(nil)
	defer r.Close()
	return s.Content.LoadParts(ctx, r, links)
}

// canPlaceWhole reports whether all n shards of a new segment would find holders.
func (s *Session) canPlaceWhole(placer *holders.Placer) bool {
	return placer.Takers(s.refusers().Refused)*s.Holders.Share() >= s.Charter().Coded().N && !placer.HasGaps()
}

// newestSet returns the last reference set of this device's lane; the zero one if it cannot be read.
func (s *Session) newestSet(ctx context.Context) ledger.Set {
	base, err := segments.NewestSet(ctx, s.Replica, s.Device())
	if err != nil {
		s.Options.Log.Debug("the reference set is written in full", "error", err)
	}
	return base
}

func (s *Session) introducing(lane ident.PublicKey, listed map[ident.CID]bool) []history.Link {
	return segments.Introducing(s.Replica, lane, listed)
}

// enterSegments makes the segments of another lane's entries known to the index, and returns them.
func (s *Session) enterSegments(ctx context.Context, links []history.Link) (segments.Numbered, error) {
	if err := segments.Enter(ctx, s.Replica, s.Index, links); err != nil {
		return segments.Numbered{}, err
	}
	return segments.Of(s.Replica, links)
}

// verifyingReader opens segments only with the vault's identities: a thief could seal one to this device's index key alone.
func (s *Session) verifyingReader() *object.Reader {
	cfg := s.Content.ReaderConfig(nil, s.Holder)
	cfg.Identities = s.Profile.Identities
	return object.NewReader(cfg)
}

func (s *Session) ownTrees(ctx context.Context, links []history.Link) openTrees {
	return s.Content.TreeReader(ctx, links)
}

func (s *Session) findNodes(ctx context.Context) ([]p2p.Node, error) { return s.Holders.FindNodes(ctx) }
func (s *Session) wasAway(ctx context.Context) bool                  { return s.Line.WasAway(ctx) }

// signDraft signs an entry as this device, and keeps it for the next run in case this one ends before it is final.
func (s *Session) signDraft(e ledger.Entry, body []byte) (ident.Signed, error) {
	signed, err := s.Sign(s.Profile.Device, e, body)
	if err != nil {
		return signed, err
	}
	return signed, s.KeepDraft(replica.Draft{V: 1, Entry: signed, Body: body})
}

func (s *Session) offerOwn(ctx context.Context, signed ident.Signed, body []byte) (replica.Final, error) {
	return s.Offer(ctx, s.Profile.Device, signed, body)
}
