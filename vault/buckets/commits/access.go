package commits

import (
	"holdfast/internal/ident"
	"holdfast/internal/syncmap"
	"holdfast/p2p/shardrpc"
	"holdfast/store/logs"
	"holdfast/vault/content"
)

// access is the way to the nodes under one charter and grant. It keeps the holders, since making one
// encodes and hashes all charters.
type access struct {
	charter    ident.CID
	credential shardrpc.Credential
	nodes      syncmap.Map // ident.PublicKey -> reached
}

type reached struct {
	shards shardrpc.Holder
	logs   logs.Holder
}

// renewAccess takes in the replica's charter, grant and recent undos.
func (l *Ledger) renewAccess() {
	l.undone.Store(new(content.ReturningIn(l.rep.Releases, l.now)))
	next := &access{charter: l.rep.Chain().Current().CID(), credential: shardrpc.Shown(l.rep.Chain().Charters())}
	next.credential.Grant = l.rep.Profile.Grant
	if a := l.access.Load(); a == nil || a.charter != next.charter || a.credential.Grant.CID() != next.credential.Grant.CID() {
		l.access.Store(next)
	}
}

func (l *Ledger) reach(node ident.PublicKey) reached {
	a := l.access.Load()
	kept, _ := a.nodes.Load(node)
	r, ok := kept.(reached)
	if !ok {
		r = reached{l.shards.Holder(node, l.vault, a.credential), l.shards.Logs(node, l.vault, a.credential)}
		a.nodes.Store(node, r)
	}
	return r
}

func (l *Ledger) holder(node ident.PublicKey) shardrpc.Holder {
	return l.undone.Load().Await(l.reach(node).shards)
}
