package forget

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/internal/atomicfile"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/requests"
)

// This file holds the rule of what a policy does not ask for, although it does not keep it: what
// somebody has vetoed or taken back. Who names the snapshot can ask again.
//
// Members call a request void when the charter changes, and forget a veto after half a year: so this
// machine notes what it was told, beside the profile.

const (
	vetoedName  = "vetoed"
	vetoedRow   = 2 * ident.CIDSize // snapshot and request
	vetoedLimit = 64 << 20
)

// Vetoed returns the snapshots that somebody wanted to stay, each with the request that named it.
func (pl *Planner) Vetoed(cases []requests.Case) (map[ident.CID]ident.CID, error) {
	path := filepath.Join(pl.Home.VaultDir(pl.Profile.Name), vetoedName)
	noted, err := local.ReadLimited(path, vetoedLimit)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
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
		if err := atomicfile.WriteFile(path, now, 0o600); err != nil {
			pl.Warn("cannot save vetoes and undos on this machine: %v", err)
		}
	}
	return out, nil
}

// inheritVetoes adds the snapshots that were made of a vetoed one, or have one as their original.
func inheritVetoes(vetoed map[ident.CID]ident.CID, snaps []catalog.Snapshot) {
	byID := map[string]ident.CID{}
	for entry, request := range vetoed {
		byID[entry.Hex()] = request
	}
	for _, s := range snaps {
		if request := cmp.Or(vetoed[s.Link.CID], byID[s.Info.CarriedFrom()], byID[s.Original()]); request.Defined() {
			vetoed[s.Link.CID] = request
		}
	}
}

func vetoedRows(all map[ident.CID]ident.CID) []byte {
	var rows [][]byte
	for snapshot, request := range all {
		rows = append(rows, append(snapshot.Bytes(), request.Bytes()...))
	}
	slices.SortFunc(rows, bytes.Compare)
	return slices.Concat(rows...)
}
