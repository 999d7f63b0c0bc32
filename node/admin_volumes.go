package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
)

const (
	volumesPath = "/volumes"
	changeLimit = 64 << 10
)

// serveVolumes changes a volume and answers how all are.
func (n *Node) serveVolumes(w http.ResponseWriter, r *http.Request) {
	var ch nodeconfig.VolumeChange
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, changeLimit)).Decode(&ch); err != nil {
		http.Error(w, "not a valid volume change", http.StatusBadRequest)
		return
	}
	all, err := n.changeVolume(r.Context(), ch)
	if err != nil {
		refuse(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(all); err != nil {
		n.log.Debug("answer not sent", "error", err)
	}
}

func (n *Node) changeVolume(ctx context.Context, ch nodeconfig.VolumeChange) ([]volume.Status, error) {
	if err := n.volume.Change(ctx, ch); err != nil {
		return nil, err
	}
	n.drains.Trigger()
	return n.volume.Status(ctx), nil
}

// ChangeVolume changes a volume of the node in dir, by its admin listener if it runs, and
// in node.toml if it does not. It returns how the volumes are, of a node that does not
// run only what node.toml says. What was changed holds at once, and after a restart.
func ChangeVolume(ctx context.Context, dir string, ch nodeconfig.VolumeChange) ([]volume.Status, error) {
	all, err := askForChange(ctx, dir, ch)
	if errors.Is(err, ErrNotRunning) {
		all, err = volume.ChangeOffline(ctx, dir, ch)
	}
	if err != nil {
		return nil, fmt.Errorf("%s volume %s: %w", ch.Do, ch.Name, err)
	}
	return all, nil
}

func askForChange(ctx context.Context, dir string, ch nodeconfig.VolumeChange) (all []volume.Status, err error) {
	p, err := adminPost(ctx, dir, volumesPath, ch)
	if err == nil {
		err = json.Unmarshal(p, &all)
	}
	return all, err
}
