package replica

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/vault/local"
)

// Cached returns the ledger as this machine last saw it. It uses no network, takes no lock, writes
// nothing and must not be synced or closed. What the cache lacks is not found.
func Cached(h local.Home, name string) (*Replica, error) {
	p, err := h.Load(name)
	if err != nil {
		return nil, err
	}
	chain, err := readChain(h.CacheDir(p.Vault), p.Charter)
	if err != nil {
		return nil, err
	}
	rep := New(h, p, chain, local.Options{})
	rep.LedgerClient = ledgerrpc.NewClient(noMembers{}, ledgerrpc.Limits{})
	rep.Releases.Key = rep.CacheKey(releasesContext)
	rep.Releases.Load(rep.CharterNamed)
	rep.readHistory()
	return rep, nil
}

// noMembers stands for members that have nothing.
type noMembers struct{}

// Open implements rpc.Opener.
func (noMembers) Open(context.Context, ident.PublicKey, string) (rpc.Stream, error) {
	return nil, ledgerrpc.ErrNotFound
}
