package forget

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local/statefile"
	"holdfast/vault/replica/history"
)

// This file holds the rule of what a policy does not ask for, although it does not keep it: what
// somebody has vetoed or taken back. Who names the snapshot can ask again.
//
// Members call a request void when the charter changes, and forget a veto after half a year: so this
// machine notes what it was told, beside the profile.

const (
	vetoedRow = 2 * ident.CIDSize // snapshot and request

	mostVersions = 100 // that are opened for one snapshot: a thief can make a chain of any length
)

// Vetoed returns the snapshots that somebody wanted to stay, each with the request that named it.
func (pl *Planner) Vetoed(cases []requests.Case) (map[ident.CID]ident.CID, error) {
	file := statefile.Vetoed.In(pl.Home.VaultDir(pl.Profile.Name))
	noted, _, err := file.Load()
	if err != nil {
		return nil, fmt.Errorf("read vetoes and undos: %w", err)
	}
	out := map[ident.CID]ident.CID{}
	for row := range slices.Chunk(noted[:len(noted)-len(noted)%vetoedRow], vetoedRow) {
		snapshot, bad := ident.CIDFromBytes(row[:ident.CIDSize])
		request, worse := ident.CIDFromBytes(row[ident.CIDSize:])
		if bad == nil && worse == nil { // a deleted one may have a replacement
			out[snapshot] = request
		}
	}
	for _, k := range cases {
		if k.State != ledger.StateUndone && !k.PartlyUndone && (len(k.Vetoes) == 0 || k.State.Open()) {
			continue
		}
		for _, t := range k.Request.Targets {
			out[t] = k.Request.CID()
		}
	}
	if now := vetoedRows(out); !bytes.Equal(now, noted) {
		if err := file.Save(now); err != nil {
			pl.Warn("cannot save vetoes and undos on this machine: %v", err)
		}
	}
	return out, nil
}

// inheritVetoes adds the snapshots that were made of a vetoed one, also by way of other versions.
func (pl *Planner) inheritVetoes(ctx context.Context, vetoed map[ident.CID]ident.CID, snaps []catalog.Snapshot) error {
	if len(vetoed) == 0 {
		return nil
	}
	byID, links := map[string]ident.CID{}, map[string]history.Link{}
	for entry, request := range vetoed {
		byID[entry.Hex()] = request
	}
	for _, lane := range pl.DeviceLanes() {
		for _, l := range pl.History.Lanes[lane] {
			if l.Entry.Kind == ledger.KindSnapshot {
				links[l.CID.Hex()] = l
			}
		}
	}
	for _, s := range snaps {
		from := s.Info.CarriedFrom()
		for range mostVersions {
			if from == s.Original() || byID[from].Defined() || !links[from].CID.Defined() {
				break
			}
			earlier, err := pl.catalog.Open(ctx, links[from])
			if err != nil {
				return fmt.Errorf("look for vetoes of earlier versions: %w", err)
			}
			from = earlier.Info.CarriedFrom()
		}
		if request := cmp.Or(vetoed[s.Link.CID], byID[from], byID[s.Original()]); request.Defined() {
			vetoed[s.Link.CID] = request
		}
	}
	return nil
}

func vetoedRows(all map[ident.CID]ident.CID) []byte {
	var rows [][]byte
	for snapshot, request := range all {
		rows = append(rows, append(snapshot.Bytes(), request.Bytes()...))
	}
	slices.SortFunc(rows, bytes.Compare)
	return slices.Concat(rows...)
}
