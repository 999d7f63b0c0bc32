package nodetest

import (
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/logs"
	"holdfast/store/storetest"
)

// Dial returns a peer's client of the shard protocol, connected to the bench's node by pipes.
func (b *Bench) Dial(peer ident.PublicKey) *shardrpc.Client {
	net := pipenet.New()
	node, other := net.Host(b.Keys.Cert.Node), net.Host(peer)
	shardrpc.Serve(node, b.Shelf, shardrpc.Limits{})
	client := shardrpc.NewClient(other, shardrpc.Limits{})
	b.T.Cleanup(func() {
		client.Close()
		other.Close()
		node.Close()
	})
	return client
}

// Gateway is a device that uses the bench's logs over the wire.
type Gateway struct {
	logs.Holder
	Lane ident.PublicKey
}

// Gateway connects a device with these rights.
func (b *Bench) Gateway(name string, rights ledger.Rights) Gateway {
	key, c := b.Device(name, rights)
	return Gateway{b.Dial(key.Public()).Logs(b.Keys.Cert.Node, b.Vault.ID(), c), key.Public()}
}

// DirectGateway is Gateway for a device in the node's own process. It has no streams, so it can only append.
func (b *Bench) DirectGateway(name string, rights ledger.Rights) Gateway {
	key, c := b.Device(name, rights)
	process, node := new(shardrpc.Process), b.Keys.Cert.Node
	b.T.Cleanup(process.Add(node, shardrpc.Serve(pipenet.New().Host(node), b.Shelf, shardrpc.Limits{})))
	client := shardrpc.NewClient(pipenet.New().Host(key.Public()), shardrpc.Limits{})
	client.CallDirectly(process, key)
	return Gateway{client.Logs(node, b.Vault.ID(), c), key.Public()}
}

// Log names row 0 of a log of the gateway's first epoch.
func (g Gateway) Log(number uint64) logs.Name {
	return logs.Name{Lane: g.Lane, Epoch: 1, Number: number}
}

// Closing returns the request that makes a shard of these bytes and a suffix, and the segment. Its rows are equal.
func Closing(t testing.TB, log []byte, suffix string) (logs.Closing, storetest.Segment) {
	t.Helper()
	g, err := storetest.SegmentOf(erasure.Code{K: 1, N: 2}, slices.Concat(log, []byte(suffix)))
	must(t, err)
	return logs.Closing{Nonce: Nonce, Descriptor: g.Descriptor, Size: int64(len(log)), Suffix: []byte(suffix)}, g
}

// CoverLogs covers the closed logs whose segments are among these, as if those were certified.
func (b *Bench) CoverLogs(segments ...ident.CID) {
	b.T.Helper()
	must(b.T, b.Stores().CoverLogs(b.T.Context(), b.Vault.ID(), func(_, s ident.CID) bool { return slices.Contains(segments, s) }))
}

// Erase takes a shard away as a release does in the end.
func (b *Bench) Erase(key store.Key) {
	b.T.Helper()
	must(b.T, b.Stores().Shelf.Remove(b.T.Context(), key))
	must(b.T, b.Stores().Book.Forget(key))
}
