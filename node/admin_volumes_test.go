package node

import (
	"bytes"
	"errors"
	"net/http"
	"path/filepath"
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
)

// A node that runs changes its volumes at once, and as it was told after a restart; what
// it refuses is the same error as of one that does not run.
func TestChangeVolumes(t *testing.T) {
	t.Parallel()
	dir := newNode(t, "one")
	two := filepath.Join(t.TempDir(), "two")
	running := false
	wantRefusals := func() {
		t.Helper()
		for want, ch := range map[error]nodeconfig.VolumeChange{
			nodeconfig.ErrNoVolume:      {Do: nodeconfig.VolumeDrain, Name: "three"},
			nodeconfig.ErrVolumeTaken:   {Do: nodeconfig.VolumeAdd, Name: "two", Path: "/other", Capacity: nodeconfig.MinCapacity},
			nodeconfig.ErrMainVolume:    {Do: nodeconfig.VolumePause, Name: nodeconfig.MainVolume},
			nodeconfig.ErrVolumeHolds:   {Do: nodeconfig.VolumeRemove, Name: "two"},
			nodeconfig.ErrVolumeThere:   {Do: nodeconfig.VolumeRemove, Name: "two", Lost: true},
			nodeconfig.ErrConfig:        {Do: nodeconfig.VolumeResize, Name: "two", Capacity: nodeconfig.MinCapacity - 1},
			nodeconfig.ErrNowhereToMove: {Do: nodeconfig.VolumeDrain, Name: nodeconfig.MainVolume},
		} {
			if errors.Is(want, nodeconfig.ErrNowhereToMove) {
				if _, err := ChangeVolume(t.Context(), dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumePause, Name: "two"}); err != nil {
					t.Error(err)
				}
			}
			if _, err := ChangeVolume(t.Context(), dir, ch); !errors.Is(err, want) {
				t.Errorf("running %v: %s %s: %v; want %v", running, ch.Do, ch.Name, err, want)
			}
			if errors.Is(want, nodeconfig.ErrNowhereToMove) {
				if _, err := ChangeVolume(t.Context(), dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeResume, Name: "two"}); err != nil {
					t.Error(err)
				}
			}
		}
	}
	_, err := ChangeVolume(t.Context(), dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeAdd, Name: "two", Path: two, Capacity: nodeconfig.MinCapacity})
	must(t, err)
	wantRefusals()
	n := start(t, dir, ledgertest.Start)
	nodetest.Until(t, "ready", func() bool { return Ready(t.Context(), dir) == nil })
	running = true
	wantRefusals()
	all, err := ChangeVolume(t.Context(), dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeResize, Name: "two", Capacity: 2 * nodeconfig.MinCapacity})
	if err != nil || len(all) != 2 || all[1].Capacity != 2*nodeconfig.MinCapacity || all[1].State != volume.StateServing {
		t.Errorf("%+v, %v", all, err)
	}
	if s := n.Status(t.Context()); s.Capacity != 1<<30+2*nodeconfig.MinCapacity || len(s.Volumes) != 2 {
		t.Errorf("offered %d on %d volumes", s.Capacity, len(s.Volumes))
	}
	_, err = ChangeVolume(t.Context(), dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeDrain, Name: "two"})
	must(t, err)
	n.end()
	running = false
	kept, err := volume.Configured(dir)
	if err != nil || len(kept) != 2 || kept[1].Capacity != 2*nodeconfig.MinCapacity || kept[1].State != volume.StateDraining {
		t.Errorf("%+v, %v", kept, err)
	}
	_, err = ChangeVolume(t.Context(), dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: "two"})
	must(t, err)
	if kept, err := volume.Configured(dir); err != nil || len(kept) != 1 {
		t.Errorf("%+v, %v", kept, err)
	}
}

// Whoever cannot read the node's folder changes nothing, though he reaches the listener.
func TestChangeNeedsItsKey(t *testing.T) {
	t.Parallel()
	dir := newNode(t, "one")
	n := start(t, dir, ledgertest.Start)
	nodetest.Until(t, "ready", func() bool { return Ready(t.Context(), dir) == nil })
	at, err := readPlace(dir)
	must(t, err)
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for what, c := range map[string]struct {
		key, host string
		want      int
	}{
		"no key":         {"", at.Addr, http.StatusForbidden},
		"the instance":   {at.Instance, at.Addr, http.StatusForbidden},
		"another host":   {at.Change, "evil.example", http.StatusForbidden},
		"no such volume": {at.Change, at.Addr, http.StatusConflict},
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+at.Addr+volumesPath, bytes.NewBufferString(`{"do":"pause","name":"two"}`))
		must(t, err)
		req.Host = c.host
		req.Header.Set(changeHeader, c.key)
		resp, err := client.Do(req)
		must(t, err)
		must(t, resp.Body.Close())
		if resp.StatusCode != c.want {
			t.Errorf("%s: %d; want %d", what, resp.StatusCode, c.want)
		}
		for name, values := range resp.Header {
			for _, v := range values {
				if v == at.Change {
					t.Errorf("the answer tells the key in %s", name)
				}
			}
		}
	}
	n.end()
}
