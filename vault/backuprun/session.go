package backuprun

import (
	"context"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
	"holdfast/placement/holdings"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// session is an open vault with the methods that satisfy the interfaces of a backup's parts. Each part declares what
// it uses, and backup.go wires them. The index, the history and the weights may be replaced, so no part keeps them.
type session struct{ *vault.Session }

func sessionOf(s *vault.Session) session { return session{s} }

func (s session) Vault() ident.CID               { return s.Replica.Vault() }
func (s session) Device() ident.PublicKey        { return s.Replica.Device() }
func (s session) DeviceLanes() []ident.PublicKey { return s.Replica.DeviceLanes() }
func (s session) Charter() ledger.Charter        { return s.Replica.Charter() }
func (s session) Chain() ledger.Chain            { return s.Replica.Chain() }
func (s session) CheckRead() error               { return s.Replica.CheckRead() }
func (s session) Rule() holdings.Rule            { return s.Inspector.Rule() }

func (s session) Holder(node ident.PublicKey) shardrpc.Holder { return s.Replica.Holder(node) }
func (s session) IsForeign(entry ident.CID) bool              { return s.Replica.IsForeign(entry) }
func (s session) Warn(format string, args ...any)             { s.Replica.Warn(format, args...) }
func (s session) Avoid(segments []ident.CID)                  { s.Replica.Avoid(segments) }
func (s session) ReplaceIndex(ctx context.Context)            { s.Replica.ReplaceIndex(ctx) }
func (s session) Later(work func() error)                     { s.Replica.Later(work) }
func (s session) Flush()                                      { s.Replica.Flush() }

func (s session) MakeFinal(ctx context.Context, l history.Link) error {
	return s.Replica.MakeFinal(ctx, l)
}

func (s session) now() time.Time               { return s.Replica.Options.Now() }
func (s session) index() *index.Index          { return s.Replica.Index }
func (s session) history() *history.History    { return s.Replica.History }
func (s session) catalog() *catalog.Catalog    { return s.Catalog }
func (s session) weights() holders.Weights     { return s.Holders.Weights }
func (s session) stragglers() *straggler.Watch { return s.Replica.Stragglers }
func (s session) minShards() int               { return s.Holders.MinShards() }

func (s session) isReleased(segment ident.CID) bool { return s.Replica.Releases.Segments[segment] }
func (s session) isForgotten(entry ident.CID) bool  { return s.Replica.Releases.IsForgotten(entry) }
func (s session) dataRows(seg index.Segment) int    { return segments.DataRows(s.Replica, seg) }

func (s session) isPartial(ctx context.Context, l history.Link) (bool, error) {
	return segments.IsPartial(ctx, s.Replica, l)
}

func (s session) descriptorOf(ctx context.Context, segment ident.CID) (erasure.Descriptor, error) {
	found, err := segments.Descriptors(ctx, s.Replica, []ident.CID{segment})
	return found[segment], err
}

// neededEntries returns the entries of a lane whose segments a snapshot at some height may need.
func (s session) neededEntries(ctx context.Context, lane ident.PublicKey, height int64) ([]history.Link, error) {
	return segments.Needed(ctx, s.Replica, lane, height)
}

// loadIndex enters the index parts of some entries. Missing says why some are out of reach.
func (s session) loadIndex(ctx context.Context, links []history.Link) (all segments.Numbered, missing, err error) {
	r := s.Content.Reader(nil)
	defer r.Close()
	return s.Content.LoadParts(ctx, r, links)
}

// canPlaceWhole reports whether all n shards of a new segment would find holders.
func (s session) canPlaceWhole(placer *holders.Placer) bool {
	return placer.Takers(s.refusers().Refused)*s.Holders.Share() >= s.Charter().Coded().N && !placer.HasGaps()
}

// newestSet returns the last reference set of this device's lane; the zero one if it cannot be read.
func (s session) newestSet(ctx context.Context) ledger.Set {
	base, err := segments.NewestSet(ctx, s.Replica, s.Device())
	if err != nil {
		s.Replica.Options.Log.Debug("the reference set is written in full", "error", err)
	}
	return base
}

func (s session) introducing(lane ident.PublicKey, listed map[ident.CID]bool) []history.Link {
	return segments.Introducing(s.Replica, lane, listed)
}

// enterSegments makes the segments of another lane's entries known to the index, and returns them.
func (s session) enterSegments(ctx context.Context, links []history.Link) (segments.Numbered, error) {
	if err := segments.Enter(ctx, s.Replica, s.Replica.Index, links); err != nil {
		return segments.Numbered{}, err
	}
	return segments.Of(s.Replica, links)
}

// verifyingReader opens segments only with the vault's identities: a thief could seal one to this device's index key alone.
func (s session) verifyingReader() *object.Reader {
	cfg := s.Content.ReaderConfig(nil, s.Holder)
	cfg.Identities = s.Replica.Profile.Identities
	return object.NewReader(cfg)
}

func (s session) ownTrees(ctx context.Context, links []history.Link) openTrees {
	return s.Content.TreeReader(ctx, links)
}

func (s session) findNodes(ctx context.Context) ([]p2p.Node, error) { return s.Holders.FindNodes(ctx) }
func (s session) wasAway(ctx context.Context) bool                  { return s.Replica.Line.WasAway(ctx) }

func (s session) submit(ctx context.Context, own *replica.Submission) (replica.Final, error) {
	return s.Replica.Submit(ctx, own)
}

func (s session) rowsOf(nodes []ident.PublicKey, out func(shard int) bool) (rows []holdings.Row, proved int) {
	return segments.RowsOf(s.Replica, nodes, out)
}
