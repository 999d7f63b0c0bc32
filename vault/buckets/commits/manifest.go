package commits

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// ErrUnknown says that the members show no such bucket commit, or none that introduces a segment.
var ErrUnknown = errors.New("not found in the vault's bucket commits")

// Manifest implements tablestore.Ledger. It also reads that of a released commit.
func (l *Ledger) Manifest(ctx context.Context, entry ident.CID) ([]byte, error) {
	l.using.Lock()
	defer l.using.Unlock()
	snap, err := l.open(ctx, entry)
	if err != nil {
		return nil, fmt.Errorf("read the manifest of commit %.8s: %w", entry.Hex(), asGarbage(err))
	}
	return snap.Manifest, nil
}

// asGarbage adds wire.ErrMalformed to the error of a commit whose own content is at fault. The nodes cannot look into
// a commit, so a stolen key can make any, and it must not keep the earlier ones from being read.
func asGarbage(err error) error {
	if errors.Is(err, wire.ErrVersion) || errors.Is(err, snapshot.ErrSnapshot) || errors.Is(err, seal.ErrTooLarge) {
		return fmt.Errorf("%w: %w", wire.ErrMalformed, err)
	}
	return err
}

func (l *Ledger) open(ctx context.Context, entry ident.CID) (snapshot.Snapshot, error) {
	link, known := l.link(entry)
	if !known {
		if _, err := l.sync(ctx); err != nil {
			return snapshot.Snapshot{}, err
		}
		if link, known = l.link(entry); !known {
			return snapshot.Snapshot{}, ErrUnknown
		}
	}
	l.countOpened(ctx, link)
	body, err := segments.SnapshotBody(ctx, l.rep, link)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	err = seal.ErrSealed
	for _, id := range l.rep.Profile.Identities {
		var plain []byte
		if plain, err = seal.OpenBytes(body.Sealed, snapshot.MaxSnapshot, id); err != nil {
			continue
		}
		var signed ident.Signed
		if err := wire.Decode(plain, &signed); err != nil {
			return snapshot.Snapshot{}, err
		}
		return snapshot.VerifySnapshot(signed, link.Entry.Lane, l.vault)
	}
	return snapshot.Snapshot{}, err
}

func (l *Ledger) link(entry ident.CID) (history.Link, bool) {
	for _, links := range l.rep.History.Lanes {
		for _, link := range slices.Backward(links) {
			if link.CID == entry {
				return link, link.IsBucketCommit()
			}
		}
	}
	return history.Link{}, false
}
