package shardrpc

import (
	"context"
	"sync"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
)

// Process lists the nodes that run in this process, for clients that call them directly. The zero value has none,
// and it is safe for concurrent use.
type Process struct {
	mu    sync.Mutex
	nodes map[ident.PublicKey]*directNode
}

// directNode is one run of a node.
type directNode struct {
	*Server
	visits bg.Group
}

// Add lists a node's server. Remove ends the contexts of its direct requests and waits for them, as a host does with
// its streams when it is closed.
func (p *Process) Add(key ident.PublicKey, s *Server) (remove func()) {
	node := &directNode{Server: s}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.nodes == nil {
		p.nodes = map[ident.PublicKey]*directNode{}
	}
	p.nodes[key] = node
	return func() {
		p.forget(key, node)
		_ = node.visits.Close(context.Background()) // fails only with its context
	}
}

// forget leaves a later run of the node alone.
func (p *Process) forget(key ident.PublicKey, node *directNode) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.nodes[key] == node {
		delete(p.nodes, key)
	}
}

// find returns nil unless the node runs here now. A nil Process has no nodes.
func (p *Process) find(key ident.PublicKey) *directNode {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.nodes[key]
}
