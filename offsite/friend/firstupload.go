package friend

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/firstupload"
	"holdfast/offsite/friend/keptstore"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the rule of when a first upload counts as under way.
//
// SPEC: While a first upload makes progress, the warning says so in place of a possible theft. Progress never ends the warning, since a thief can trickle.

// stalledAfter lets either machine be off for a weekend.
const stalledAfter = 3 * day

// Progress is the arrival of the last shard, to the hour.
type Progress struct {
	Vault ident.CID `json:"vault"`
	At    time.Time `json:"at"`
}

// noteProgress is called after an upload.
func (s served) noteProgress(name string) {
	vault, o, _ := layout.Parse(name)
	now, last := s.home.now().Round(0), s.space.Progress
	isNoted := vault == last.Vault && now.Sub(last.At).Abs() < time.Hour
	if o.Kind != layout.Shard || isNoted {
		return
	}
	_ = s.home.ChangeSpace(s.space.ID, func(stored *Space) error { // the upload has succeeded all the same
		stored.Progress = Progress{Vault: vault, At: now}
		return nil
	})
}

// isFirstUpload reports whether shards have lately arrived for a vault whose copy has not been complete yet.
// What cannot be read counts as no first upload, which keeps the graver warning.
func (h Holding) isFirstUpload(store *keptstore.Store, now time.Time) bool {
	vault := h.Progress.Vault
	lacksRoom := h.Wants > 0 || !h.Refused.IsZero()
	if !vault.Defined() || lacksRoom || now.Sub(h.Progress.At).Abs() > stalledAfter {
		return false
	}
	charters, _ := store.FirstCharters()
	first := layout.Object{Kind: layout.Charter, Number: 1}.Name(vault)
	i := slices.IndexFunc(charters, func(v remote.Version) bool { return v.Name == first })
	hasNoBackup := i >= 0 && charters[i].Uploaded.After(h.Arrived)
	if hasNoBackup || h.Arrived.IsZero() { // an owner may send no note
		return true
	}
	note, _ := firstupload.Read(context.Background(), view{store, func(remote.Version) bool { return true }}, vault, time.Time{})
	return len(note.Awaited(func(o layout.Object) bool {
		content, err := store.Read(remote.Version{Name: o.Name(vault), ID: "1"}, 0, 0)
		return err == nil && content.Close() == nil
	})) > 0
}
