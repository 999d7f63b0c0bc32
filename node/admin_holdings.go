package node

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"holdfast/node/volume"
	"holdfast/p2p"
)

const holdingsPath = "/holdings"

func (n *Node) serveHoldings(w http.ResponseWriter, r *http.Request) {
	h, err := n.volume.Holdings(r.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	for i, u := range h.Uploads {
		h.Uploads[i].Connected = n.host.PathTo(u.Device) != p2p.NoPath
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(h); err != nil {
		n.log.Debug("holdings not sent", "error", err)
	}
}

// AskHoldings asks the node that runs in dir what takes its space.
func AskHoldings(ctx context.Context, dir string) (h volume.Holdings, _ error) {
	p, err := adminGet(ctx, dir, holdingsPath)
	if err != nil {
		return h, err
	}
	if err := json.Unmarshal(p, &h); err != nil {
		return h, fmt.Errorf("read holdings: %w", err)
	}
	return h, nil
}
