package backuprun

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/object"
)

// refusers are the nodes that have refused a row and taken none as large since: a quota that is
// nearly used up still takes small ones. They are kept in a file of the cache, a line each.
// Losing it costs some bytes that are sent in vain.
type refusers struct {
	path string

	mu    sync.Mutex
	nodes map[string]int // node -> bytes of the largest row that it has refused
}

const refusersName = "refusers"

func (s session) refusers() object.Refusals {
	r := &refusers{path: filepath.Join(s.Replica.Home.CacheDir(s.Vault()), refusersName), nodes: map[string]int{}}
	text, _ := linkguard.ReadFile(r.path) // a cache
	for line := range strings.Lines(string(text)) {
		node, size, _ := strings.Cut(strings.TrimSpace(line), " ")
		r.nodes[node], _ = strconv.Atoi(size) // 0 if the line has none
	}
	return r
}

// Refused implements object.Refusals.
func (r *refusers) Refused(node ident.PublicKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, ok := r.nodes[node.String()]
	return ok
}

// Note implements object.Refusals.
func (r *refusers) Note(node ident.PublicKey, size int, refuses bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	largest, known := r.nodes[node.String()]
	switch {
	case refuses && size > largest:
		r.nodes[node.String()] = size
	case !refuses && known && size >= largest:
		delete(r.nodes, node.String())
	default:
		return
	}
	var text []byte
	for _, node := range slices.Sorted(maps.Keys(r.nodes)) {
		text = fmt.Appendln(text, node, r.nodes[node])
	}
	_ = atomicfile.WriteOwned(r.path, text, 0o600) // a full cache stops nothing
}

// claimedOperator returns the name in a node's certificate, or "". It may run beside the session.
func (s session) claimedOperator(node ident.PublicKey) string {
	for _, n := range s.Replica.Host.Known() {
		if n.Certificate.Node == node {
			return n.Certificate.Name
		}
	}
	return ""
}
