package forget

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/vault/catalog"
	"holdfast/vault/local/statefile"
)

// This file holds the rule of which snapshots count as a revoked device's. Copies may be a thief's too, and
// this vault's ledger has no revocations of the vault that they come from: so this machine notes those.

// revokedFile has one key per line.
func (pl *Planner) revokedFile() statefile.File {
	return statefile.RevokedElsewhere.In(pl.Home.VaultDir(pl.Profile.Name))
}

func (pl *Planner) revokedElsewhere() (map[string]bool, error) {
	text, _, err := pl.revokedFile().Load()
	if err != nil {
		return nil, fmt.Errorf("read other vaults' revocations: %w", err)
	}
	keys := map[string]bool{}
	for key := range strings.FieldsSeq(string(text)) {
		keys[key] = true
	}
	return keys, nil
}

// NoteRevoked makes policies on this machine keep all copies from the devices that another vault has revoked.
// It returns those that were not noted before.
func (pl *Planner) NoteRevoked(devices map[ident.PublicKey]bool) (added []ident.PublicKey, err error) {
	keys, err := pl.revokedElsewhere()
	if err != nil {
		return nil, err
	}
	for device, revoked := range devices {
		if revoked && !keys[device.String()] {
			keys[device.String()], added = true, append(added, device)
		}
	}
	if len(added) == 0 {
		return nil, nil
	}
	text := strings.Join(slices.Sorted(maps.Keys(keys)), "\n") + "\n"
	if err := pl.revokedFile().Save([]byte(text)); err != nil {
		return nil, fmt.Errorf("save other vaults' revocations: %w", err)
	}
	return added, nil
}

// Revocations returns what gives retention.Snapshot.Revoked. Any carrier is believed here: its word can only keep more.
func (pl *Planner) Revocations() (func(catalog.Snapshot) bool, error) {
	keys, err := pl.revokedElsewhere()
	if err != nil {
		return nil, err
	}
	for device, revoked := range pl.History.Revoked {
		if revoked {
			keys[device.String()] = true
		}
	}
	vias := map[string]bool{}
	for key := range keys {
		vias[catalog.Via(key)] = true
	}
	return func(snap catalog.Snapshot) bool {
		c := snap.Info.Carried
		return pl.History.Revoked[snap.Maker()] || c != nil && (keys[c.Lane.String()] || vias[c.Via])
	}, nil
}
