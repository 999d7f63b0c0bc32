package replica

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/local"
	"holdfast/vault/object"
)

// Rows gives a vault's shards from files, in the place of its holders. A *disks.Shelf is one.
type Rows interface {
	Locate(segment ident.CID) (object.Location, error)
	// Attach makes a reader take its rows from here.
	Attach(object.ReaderConfig) object.ReaderConfig
}

// OfCopy returns a replica that reads a copy of a vault, and reaches no node. The caller has put the copy's links and
// bodies into the home's cache, which nothing else uses, and adds the releases. Each link is verified here.
// Sync changes nothing, and nothing can be appended.
func OfCopy(h local.Home, p local.Profile, chain ledger.Chain, rows Rows, o local.Options) *Replica {
	rep := New(h, p, chain, o)
	rep.Copy = rows
	rep.LedgerClient = ledgerrpc.NewClient(noMembers{}, ledgerrpc.Limits{})
	rep.ShardClient = shardrpc.NewClient(noMembers{}, shardrpc.Limits{})
	rep.Releases.Key = rep.CacheKey(releasesContext)
	rep.Index = rep.openIndex()
	rep.readHistory()
	return rep
}

// standingOfCopy leaves no doubt: a copy is read as it is, and no member can be asked for more.
func (rep *Replica) standingOfCopy() poll.Standing {
	return rep.Council().Standing(len(rep.charter.Members))
}
