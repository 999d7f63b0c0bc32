package shardrpc

import (
	"bytes"
	"context"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
	"holdfast/store/logs"
)

// Client asks holders. It is safe for concurrent use.
type Client struct {
	opener rpc.Opener
	limits Limits

	holders rpc.Pools[holderKey]

	process atomic.Pointer[Process] // nil without CallDirectly, and after Close
	key     ident.PublicKey         // under which it calls the nodes there
}

type holderKey struct {
	node     ident.PublicKey
	greeting ident.CID // of the bytes of auth: vault and credential
}

// NewClient makes a client over an opener of streams.
func NewClient(o rpc.Opener, l Limits) *Client {
	return &Client{opener: o, limits: l}
}

// CallDirectly lets appends reach the nodes of a process without a stream. The key is the one that the client's
// streams prove. It must precede all other calls.
func (c *Client) CallDirectly(p *Process, key ident.PrivateKey) {
	c.key = key.Public()
	c.process.Store(p)
}

// Holder returns a node's shelf. Nothing is dialled before the first request. Who
// asks again for the same node, vault and credential gets the same streams. A
// credential that is too long for the protocol is refused by every method of the
// holder.
func (c *Client) Holder(node ident.PublicKey, vault ident.CID, cred Credential) Holder {
	return c.remote(node, vault, cred)
}

// Logs returns a node's logs. It shares the streams of Holder.
func (c *Client) Logs(node ident.PublicKey, vault ident.CID, cred Credential) logs.Holder {
	h := remoteLogs{remote: c.remote(node, vault, cred)}
	if c.process.Load() != nil && h.remote.broken == nil {
		h.direct = &directLogs{client: c, node: node, vault: vault, credential: cred}
	}
	return h
}

// Handover gives a member a copy of a whole log. When it returns nil the copy survives a crash of that node.
func (c *Client) Handover(ctx context.Context, node ident.PublicKey, vault ident.CID, cred Credential, n logs.Name, file []byte) error {
	return remoteLogs{remote: c.remote(node, vault, cred)}.handover(ctx, n, file)
}

func (c *Client) remote(node ident.PublicKey, vault ident.CID, cred Credential) remote {
	hello, err := greeting(vault, cred)
	if err != nil {
		return remote{node: node, broken: err}
	}
	key := holderKey{node, ident.SumRaw(bytes.Join(hello, nil))}
	return remote{node: node, pool: c.holders.Get(key, func() *rpc.Pool {
		return rpc.PoolTo(c.opener, node, Protocol, c.limits, hello)
	})}
}

// Close ends idle streams and refuses new requests with rpc.ErrClosed.
func (c *Client) Close() {
	c.process.Store(nil)
	c.holders.Close()
}
