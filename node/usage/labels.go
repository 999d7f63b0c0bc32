package usage

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
)

// The labels' file is a JSON object of names by vault ID. It is a cache, but for vaults that have left the node.
const (
	labelsName   = "labels"
	maxLabels    = 2 * maxRows
	maxLabelFile = 32 << 20
)

// Labels returns the names that Meter.Label has saved, by vault ID; none if they cannot be read.
func Labels(dir string) map[string]string { return folderIn(dir).labels() }

func (f folder) labels() map[string]string {
	var all map[string]string
	p, err := typed.ReadFile(filepath.Join(string(f), labelsName), maxLabelFile)
	if err != nil || json.Unmarshal(p, &all) != nil {
		return nil
	}
	return all
}

// Label saves names for vaults. Those of other vaults stay while there is room, for the months that have passed.
func (m *Meter) Label(names map[ident.CID]string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	old, all := m.folder.labels(), map[string]string{}
	if len(old)+len(names) <= maxLabels {
		maps.Copy(all, old)
	}
	for vault, name := range names {
		all[vault.String()] = name
	}
	if maps.Equal(all, old) {
		return nil
	}
	p, err := json.Marshal(all)
	if err == nil {
		err = m.folder.create()
	}
	if err == nil {
		err = atomicfile.WriteOwned(filepath.Join(string(m.folder), labelsName), p, 0o600)
	}
	if err != nil {
		return fmt.Errorf("save the labels of usage: %w", err)
	}
	return nil
}
