package offline

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/recovery/disks"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// This file opens a copy of a vault for the code that reads a running one, such as a move or a drill.

// Unlock returns the vault that the key opens, and its root secret. It needs an intact charter.
func Unlock(ctx context.Context, cfg Config) (local.Kit, error) {
	all, err := unlock(ctx, cfg)
	if err != nil {
		return local.Kit{}, err
	}
	u := all[0]
	if u.charters.chain.IsZero() {
		return local.Kit{}, ErrNoCharter
	}
	return local.Kit{Entropy: u.entropy, Vault: u.vault, Network: u.charters.chain.Current().Network}, nil
}

// Unused counts the entry files that Replica leaves out.
type Unused struct {
	Damaged   int // they do not verify, or follow an entry that is absent
	Displaced int // they are certified, but a rival or a change of charter has taken their place
}

// Replica is ReadLedger, and then Ledger.Replica for the main branch.
func Replica(ctx context.Context, set *disks.Set, h local.Home, p local.Profile, o local.Options) (_ *replica.Replica, unused Unused, _ error) {
	l, err := ReadLedger(ctx, set, p.Vault, p.Charter)
	if err != nil {
		return nil, unused, err
	}
	return l.Replica(ctx, 0, h, p, o)
}

// Ledger is the certified entries on disks that have a vault's whole ledger as files, as an off-site copy has.
type Ledger struct {
	Fork branch.Fork

	v       *Vault
	damaged int // entries
}

// ReadLedger needs no key. First is the vault's first charter, or zero. The error may be ErrNoCharter.
func ReadLedger(ctx context.Context, set *disks.Set, vault ident.CID, first ident.Signed) (*Ledger, error) {
	v := &Vault{ID: vault, cfg: Config{Disks: set, Offsite: true}, charters: readCharters(set, vault, first)}
	if v.charters.chain.IsZero() {
		return nil, ErrNoCharter
	}
	v.findRivalCharters()
	l := &Ledger{v: v}
	for _, id := range v.digests("entry", ".cert") {
		e, body := v.readEntry(id)
		switch {
		case ctx.Err() != nil:
			return nil, fmt.Errorf("read the ledger of the copy: %w", context.Cause(ctx))
		case e == nil || !e.certified, body == nil && !e.isHold():
			l.damaged++
		default:
			v.certified = append(v.certified, e)
		}
	}
	slices.SortFunc(v.certified, func(a, b *entry) int { return cmp.Compare(a.Height, b.Height) })
	l.Fork = v.split()
	return l, nil
}

// Replica reads one of Fork.All as a profile's device. The home's cache must be empty, and receives that branch.
// The vault can be read until ctx ends. A lane ends below its first entry that is absent.
func (l *Ledger) Replica(ctx context.Context, index int, h local.Home, p local.Profile, o local.Options) (_ *replica.Replica, unused Unused, _ error) {
	v := &Vault{ID: l.v.ID, cfg: l.v.cfg, Fork: l.Fork.Take(index), charters: charters{chain: l.Fork.All[index].Chain}}
	if err := linkguard.MkdirAll(h.CacheDir(v.ID), 0o700); err != nil {
		return nil, unused, err
	}
	cache, count := history.New(h.CacheDir(v.ID)), l.damaged
	for _, e := range l.v.certified {
		if !v.Fork.Has(e.CID()) {
			unused.Displaced++
			continue
		}
		if err := cmp.Or(context.Cause(ctx), v.cacheLink(cache, e.snapshot(false).Link)); err != nil {
			return nil, unused, fmt.Errorf("read the ledger of the copy: %w", err)
		}
		count++
	}
	rep := replica.OfCopy(h, p, v.charters.chain, v.cfg.Disks.Shelf(ctx, v.ID, func(ident.CID) []byte { return nil }), o)
	for _, height := range rep.History.Heights() {
		count -= int(height)
	}
	v.addReleases(rep)
	keepNeeded(ctx, rep)
	rep.Avoid(nil)
	unused.Damaged = max(count, 0)
	return rep, unused, nil
}

// cacheLink checks what it has written, because the cache passes over a full disk.
func (v *Vault) cacheLink(cache *history.History, l history.Link) error {
	for link := range v.links(l.CID) {
		if ident.SumDagCBOR(link.Body) == l.Entry.Body {
			cache.CacheBody(l, link.Body)
		}
		link.Body, link.Acks = nil, nil
		if e, _, err := v.charters.chain.Verify(link); err != nil || link.Cert.IsZero() || e.CID() != l.CID {
			continue
		}
		if encoded, err := link.Encode(); err == nil {
			cache.CacheLink(l.Entry, encoded)
		}
	}
	_, hasBody := cache.CachedBody(l)
	if cache.CachedLink(l.Entry.Lane, l.Entry.Height) == nil || !hasBody && l.Entry.Kind != ledger.KindHold {
		return fmt.Errorf("entry %.8s cannot be written to %s; check that its disk has free space", l.CID.Hex(), cache.Dir)
	}
	return nil
}

// addReleases passes over what does not verify. The snapshots of such a release stay listed.
func (v *Vault) addReleases(rep *replica.Replica) {
	for _, id := range v.digests("release", "") {
		for cert := range readings(v.cfg.Disks, v.ID, ledger.MaxReleaseCertificate, "release", id.Hex()) {
			if r, err := ledger.ReadReleaseCertificate(cert); err != nil || v.isElsewhere(r) {
				continue
			}
			if _, err := rep.Releases.Add(cert, nil, rep.CharterNamed); err != nil {
				continue
			}
			for undo := range readings(v.cfg.Disks, v.ID, ledger.MaxReleaseCertificate, "release", id.Hex()+".undo") {
				_, _ = rep.Releases.Add(cert, undo, rep.CharterNamed) // another volume may have it intact
			}
			break
		}
	}
	for _, r := range rep.Releases.Certs {
		if signed, _, ok := v.readRequest(r.Content.Request); ok {
			rep.Releases.Requests[r.Content.Request] = signed
		}
	}
	rep.Releases.Conclude()
	rep.Releases.RefuseBeyond(rep.Chain(), rep.History.Lanes)
}
