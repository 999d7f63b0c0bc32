package content

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

// Fetcher reads a vault's stored chunks from their holders.
type Fetcher struct {
	*replica.Replica

	// Set only while a check runs.
	Listed  *Listing // read in place of the cached index
	Accused *Accused // collects false claims, which are warnings otherwise

	Subset *object.Subset // set only by a drill
	Tally  *Tally         // that it shares with other sessions; may be nil

	// ledger is held while Open or a Stored looks into the replica, which may fetch and keep
	// bodies: several snapshots can be open and read at once.
	ledger fan.LongLock

	kept    *keptSegments // see keptCopies
	shared  *object.Spool // see ShareSegments
	hanging hanging
	unread  unread
}

// ReplicaLock returns what another user of the replica must hold while snapshots are read.
func (fet *Fetcher) ReplicaLock() sync.Locker { return &fet.ledger }

// New returns the Fetcher of an open vault.
func New(rep *replica.Replica) *Fetcher {
	return &Fetcher{Replica: rep}
}

// Reader opens what the vault holds. The caller closes it.
func (fet *Fetcher) Reader(counters *object.Counters) *object.Reader {
	return fet.ReaderOver(counters, fet.Holder)
}

// ReaderOver is Reader with another way to reach the holders.
func (fet *Fetcher) ReaderOver(counters *object.Counters, holder func(ident.PublicKey) shardrpc.Holder) *object.Reader {
	return object.NewReader(fet.ReaderConfig(counters, holder))
}

// ReaderConfig is the configuration of ReaderOver, for callers that replace a part of it.
func (fet *Fetcher) ReaderConfig(counters *object.Counters, holder func(ident.PublicKey) shardrpc.Holder) object.ReaderConfig {
	x := fet.Index
	if fet.Listed != nil {
		x = fet.Listed.Index
	}
	fet.hanging.over(fet.Charter(), fet.History.Holders)
	if fet.Copy != nil {
		return fet.Copy.Attach(object.ReaderConfig{
			Keys: fet.Profile.Keys, Identities: fet.identities(), Places: x.Places, Counters: counters, FalsePlace: fet.Accuse,
		})
	}
	holder = ReturningIn(fet.Releases, fet.Options.Now).Awaiting(holder)
	return object.ReaderConfig{
		Keys: fet.Profile.Keys, Identities: fet.identities(),
		Places: x.Places, Locate: func(segment ident.CID) (object.Location, error) { return fet.locateIn(x, segment) },
		Holder:   func(node ident.PublicKey) shardrpc.Holder { return watchedHolder{holder(node), node, &fet.hanging} },
		Counters: counters, Line: fet.ObjectLine(), Subset: fet.Subset,
		Fault: func(node ident.PublicKey, ref shardrpc.Ref, err error) {
			fet.Options.Log.Debug("a holder failed", "node", node.String(), "shard", ref.String(), "error", err)
			fet.unread.note(node, ref)
			if errors.Is(err, shardrpc.ErrLied) || errors.Is(err, shardrpc.ErrCorrupt) {
				text := fmt.Sprintf("node %s sent corrupt data for shard %d of segment %.8s; other shards are used", node.Short(), ref.Index, ref.Segment.Hex())
				fet.Warn("%s", fet.Options.Terms.Of(text, "some data is damaged on a disk; spare data is used in its place"))
			}
		},
		FalsePlace: fet.Accuse, IllCoded: fet.reportIllCoded, Stragglers: fet.Stragglers,
		Salvaged: func(segment ident.CID) {
			text := fmt.Sprintf("segment %.8s has too few intact shards left and was rebuilt from damaged ones", segment.Hex())
			text = fet.Options.Terms.Of(text, "some data has too few intact pieces left, and was rebuilt from damaged ones")
			fet.Warn("%s: run %v", text, remedy.Command{"check"})
		},
	}
}

// identities returns all that this device opens segments with.
func (fet *Fetcher) identities() []seal.Identity {
	return append(slices.Clip(fet.Profile.Identities), fet.Profile.Index)
}

// reportIllCoded names the lane whose segment does not decode, although each row is what
// its descriptor says. It may be called by several goroutines at once.
func (fet *Fetcher) reportIllCoded(segment ident.CID) {
	lane := "unknown"
	if seg, ok, err := fet.Index.Segment(segment); err == nil && ok {
		lane = seg.Lane.Short()
	}
	fet.Warn("segment %.8s was encoded incorrectly by its writer, lane %s; its data shards are intact but cannot be rebuilt if lost", segment.Hex(), lane)
}
