package catchup

import (
	"context"
	"errors"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// retryQueue are certificates that others have shown and that this node's member has refused for now,
// one for each release. They are tried again at each run. The zero value is empty. What finds no room is
// shown again, see pullPlace.
type retryQueue struct {
	mu     sync.Mutex
	vaults map[ident.CID][]retried
	size   int // bytes
}

type retried struct {
	release ident.CID
	cert    []byte
}

// What bounds them.
const (
	maxToRetry      = 64       // of one vault
	maxToRetryBytes = 16 << 20 // of all vaults together: anybody can bring one, with members who show what they like
)

var errNoRoom = errors.New("too many certificates are already queued")

// add keeps a certificate, or returns errNoRoom.
//
// SPEC: A vault may add one while it has no more bytes there than remain.
// So one vault alone gets half.
func (l *retryQueue) add(vault, release ident.CID, cert []byte, most int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	known := l.vaults[vault]
	if slices.ContainsFunc(known, func(r retried) bool { return r.release == release }) {
		return nil
	}
	if size := l.size + len(cert); len(known) >= most || bytesOf(known)+len(cert) > maxToRetryBytes-size {
		return errNoRoom
	}
	if l.vaults == nil {
		l.vaults = map[ident.CID][]retried{}
	}
	l.vaults[vault], l.size = append(known, retried{release, cert}), l.size+len(cert)
	return nil
}

func bytesOf(list []retried) (n int) {
	for _, r := range list {
		n += len(r.cert)
	}
	return n
}

// retry tries those of a vault, and forgets what try takes. The others keep their room meanwhile:
// another vault could take it.
func (l *retryQueue) retry(vault ident.CID, try func(retried) error) {
	l.mu.Lock()
	all := slices.Clone(l.vaults[vault])
	l.mu.Unlock()
	for _, r := range all {
		if try(r) == nil {
			l.drop(vault, r.release)
		}
	}
}

func (l *retryQueue) drop(vault, release ident.CID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := bytesOf(l.vaults[vault])
	l.vaults[vault] = slices.DeleteFunc(l.vaults[vault], func(r retried) bool { return r.release == release })
	l.size += bytesOf(l.vaults[vault]) - before
}

// has reports whether something of a vault waits.
func (l *retryQueue) has(vault ident.CID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.vaults[vault]) > 0
}

// keep forgets those of all vaults but these.
func (l *retryQueue) keep(vaults []ident.CID) {
	kept := setOf(vaults)
	l.mu.Lock()
	defer l.mu.Unlock()
	for v, list := range l.vaults {
		if !kept[v] {
			delete(l.vaults, v)
			l.size -= bytesOf(list)
		}
	}
}

// followUndos has this node's member take releases back that a quorum of the others has taken back
// while it was cut off. The others are asked whether they do.
func (t *vaultPull) followUndos(ctx context.Context, charter ledger.Charter) {
	t.late.retry(t.vault, func(r retried) error {
		err := t.followUndo(ctx, charter, r)
		if err != nil {
			t.Log.Debug("cannot apply an undo", "vault", t.vault.String(), "reason", err)
		}
		return err
	})
}

func (t *vaultPull) followUndo(ctx context.Context, charter ledger.Charter, r retried) error {
	nonce, err := members.NewNonce()
	if err != nil {
		return err
	}
	standings := t.standings(ctx, charter, r.release, nonce, charter.Quorum())
	return t.Volume.Use(ctx, func(p *volume.Stores) error { return p.Member.FollowUndo(t.vault, r.cert, nonce, standings) })
}
