package commits

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/store/seats"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// Sync implements tablestore.Ledger. It succeeds with a single member, and is then not Proven.
func (l *Ledger) Sync(ctx context.Context) (tablestore.Standing, error) {
	l.using.Lock()
	defer l.using.Unlock()
	return l.sync(ctx)
}

func (l *Ledger) sync(ctx context.Context) (out tablestore.Standing, err error) {
	var st poll.Standing
	if l.synced == nil {
		st, err = l.rep.Sync(ctx)
	}
	l.renewAccess()
	if err == nil {
		err = l.rep.CheckRead()
	}
	if err == nil {
		out.Terms, err = l.terms()
	}
	if err == nil {
		out.Commits, err = l.commits(ctx)
	}
	if err == nil && l.demand == nil {
		err = l.findPlaces(ctx)
	}
	if err != nil {
		return tablestore.Standing{}, fmt.Errorf("read the bucket commits: %w", err)
	}
	if l.synced != nil {
		out.Proven = l.synced.Enough() == nil
		return out, nil
	}
	// A newer charter may have shut a reader out, so a writer must rule that out as a backup does.
	out.Proven = st.Freshness == ledger.FreshProven && l.rep.CheckRecipient(ctx) == nil
	return out, nil
}

func (l *Ledger) terms() (t tablestore.Terms, err error) {
	ch, p := l.rep.Charter(), l.rep.Profile
	t = tablestore.Terms{
		Vault: l.vault, Charter: ch.Number, Owner: ch.Owner, Code: ch.Coded(), Faults: ch.Faults(), Admitted: slices.Clone(ch.Admitted),
		Identities: slices.Clone(p.Identities), Keys: p.Keys,
		Retention: ch.Terms().Retention, Strict: time.Duration(ch.StrictHolds) * time.Second,
		LongPast: longpast.Of(l.rep.Chain()).On(), Quorum: ch.Quorum(),
	}
	var zones []string
	for _, m := range ch.Members {
		zones = append(zones, m.Zone)
		t.Members = append(t.Members, tablestore.Seat{Node: m.Node, Operator: m.Operator})
		if !slices.Contains(t.Admitted, m.Operator) {
			t.Admitted = append(t.Admitted, m.Operator)
		}
	}
	t.OwnStore = seats.InOneStore(zones)
	t.Recipient, err = seal.ParseRecipient(ch.Recipient)
	return t, err
}

// commits leaves out the lanes of devices that never had the right: any device that may add can name the source.
// A released commit gets its device's time unless the certified one is at hand, which costs a fetch for each.
func (l *Ledger) commits(ctx context.Context) (all []tablestore.Commit, err error) {
	kept := l.rep.History.Kept()
	for _, lane := range l.rep.DeviceLanes() {
		links := l.rep.History.Lanes[lane]
		if !slices.ContainsFunc(links, history.Link.IsBucketCommit) {
			continue
		}
		if writes, err := l.everWrote(ctx, lane); err != nil {
			return nil, err
		} else if !writes {
			continue
		}
		for _, link := range links {
			if !link.IsBucketCommit() {
				continue
			}
			c := tablestore.Commit{Entry: link.CID, Lane: lane, Height: link.Entry.Height, Released: l.rep.Releases.IsForgotten(link.CID)}
			if !c.Released {
				if err := l.rep.ProveTime(ctx, &link); err != nil {
					return nil, err
				}
			}
			if c.Time = link.Time; c.Time.IsZero() {
				c.Time = releases.MadeAt(link)
			}
			if k, held := kept[link.CID]; held {
				c.HeldUntil = ledger.Time(k.Until)
			}
			all = append(all, c)
		}
	}
	return all, nil
}

// grants has the enrolments that were read, by entry.
type grants map[ident.CID]ledger.Grant

// everWrote reports whether a device has, or once had, the right to write buckets.
//
// SPEC: A bucket commit counts only if its device has or once had the right `gateway` or `full`.
func (l *Ledger) everWrote(ctx context.Context, lane ident.PublicKey) (bool, error) {
	if l.rep.History.Grants[lane].Rights.CanWriteBuckets() {
		return true, nil
	}
	for _, link := range l.rep.History.Lanes[l.rep.Charter().Owner] {
		if link.Entry.Kind != ledger.KindEnrol {
			continue
		}
		g, err := l.grantIn(ctx, link)
		if err != nil || g.Device == lane && g.Rights.CanWriteBuckets() {
			return err == nil, err
		}
	}
	return false, nil
}

func (l *Ledger) grantIn(ctx context.Context, enrolment history.Link) (ledger.Grant, error) {
	if g, known := l.grants[enrolment.CID]; known {
		return g, nil
	}
	body, err := l.rep.Body(ctx, enrolment)
	if err != nil {
		return ledger.Grant{}, err
	}
	eff, err := ledger.ReadEffect(l.rep.Charter(), enrolment.Entry, body)
	if err == nil {
		l.grants[enrolment.CID] = eff.Grant
	}
	return eff.Grant, err
}
