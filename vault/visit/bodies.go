package visit

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
)

// bodyReader is a member that is asked for bodies. *ledgerrpc.Member is one.
type bodyReader interface {
	Body(ctx context.Context, vault, body ident.CID) ([]byte, error)
}

const (
	readLimit    = 20 * time.Second // for one batch of reads
	readsAtOnce  = 16
	readFailures = 32       // after so many, the members are taken to refuse the rest
	maxReadBytes = 64 << 20 // of one batch
	grantLife    = 24 * time.Hour
)

// ReadAs lets the visit read the bodies of entries with a guardian's key, or the owner's. Bodies give the
// devices' names and the snapshots' sizes; file names in them are encrypted. The key signs a grant for this
// visit's own key, which lasts a day. Members with an older program refuse a guardian's.
func (v *Visit) ReadAs(key ident.PrivateKey) error {
	ch, now := v.Charter(), v.council.Now()
	grant, err := ledger.SignGrant(key, ledger.Grant{
		Vault: ch.ID(), Device: v.finder.Host.ID(), Name: "visitor", Rights: ledger.Read, Index: ch.Recipient,
		Issued: ledger.Millis(now), Expires: ledger.Millis(now.Add(grantLife)),
	})
	if err == nil {
		v.guardian = key.Public()
		v.bodies, v.devices = func(m ledger.Member) bodyReader { return v.finder.Client.Member(m.Node, grant) }, nil
	}
	return err
}

// HasApproved reports whether the guardian of ReadAs has approved a request.
func (v *Visit) HasApproved(k requests.Case) bool {
	return !v.guardian.IsZero() && k.ApprovedBy(v.guardian)
}

// fetchEach has read verify something about each link, at any member, and hands the results to keep, which
// may run for several links at once. It works in the links' order, and leaves out what exceeds the limits.
// Read returns how many bytes it received.
func fetchEach[T any](ctx context.Context, members []ledger.Member, links []history.Link,
	read func(context.Context, ledger.Member, history.Link) (T, int, error), keep func(history.Link, T),
) {
	ctx, cancel := pace.Within(ctx, readLimit)
	defer cancel()
	var last atomic.Pointer[ident.PublicKey] // the member that answered last has a head start
	var failures, bytes atomic.Int64
	fetch := func(l history.Link) {
		if ctx.Err() != nil || failures.Load() >= readFailures || bytes.Load() >= maxReadBytes {
			return
		}
		preferred := last.Load()
		answers := poll.Gather(ctx, members, poll.Wait{Enough: 1, Limit: readLimit}, func(ctx context.Context, m ledger.Member) (got T, err error) {
			if preferred != nil && *preferred != m.Node {
				select {
				case <-time.After(headStart):
				case <-ctx.Done():
					return got, ctx.Err()
				}
			}
			got, n, err := read(ctx, m, l)
			if err == nil {
				bytes.Add(int64(n))
			}
			return got, err
		})
		i := slices.IndexFunc(answers, func(a poll.Answer[T]) bool { return a.Err == nil })
		if i < 0 {
			failures.Add(1)
			return
		}
		last.Store(&answers[i].Member.Node)
		keep(l, answers[i].Value)
	}
	if len(links) == 0 {
		return
	}
	// The first shows whom to ask, or every member would send the next ones. One that hangs does not hold those up.
	first := make(chan struct{})
	go func() {
		defer close(first)
		fetch(links[0])
	}()
	select {
	case <-first:
	case <-time.After(headStart):
	}
	fan.Each(links[1:], readsAtOnce, fetch)
	<-first
}

// readBodies hands keep the bodies that members send, each checked against its entry.
func (v *Visit) readBodies(ctx context.Context, links []history.Link, keep func(history.Link, []byte)) {
	if v.bodies == nil {
		return
	}
	fetchEach(ctx, v.council.InForce.Members, links, func(ctx context.Context, m ledger.Member, l history.Link) ([]byte, int, error) {
		p, err := v.bodies(m).Body(ctx, v.chain.ID(), l.Entry.Body)
		if err != nil || ident.SumDagCBOR(p) != l.Entry.Body {
			return nil, 0, errors.Join(poll.ErrFork, err)
		}
		return p, len(p), nil
	}, keep)
}

// deviceBook is what the bodies of the owner's lane say, as far as they could be read.
type deviceBook struct {
	names   map[ident.PublicKey]string
	revoked map[ident.PublicKey]bool
	about   map[ident.CID]ident.PublicKey // the device that an entry enrols or revokes
	grants  []ident.Signed
}

// nameIn returns the name of the device that an entry enrols or revokes; empty if it is unknown.
func (b *deviceBook) nameIn(l history.Link) string { return b.names[b.about[l.CID]] }

// deviceBook reads the owner's lane once in a visit.
func (v *Visit) deviceBook(ctx context.Context) *deviceBook {
	if v.devices != nil {
		return v.devices
	}
	b := &deviceBook{map[ident.PublicKey]string{}, map[ident.PublicKey]bool{}, map[ident.CID]ident.PublicKey{}, nil}
	if v.devices = b; v.bodies == nil {
		return b
	}
	ch := v.council.InForce
	lane := bestLane(v.askLane(ctx, ch.Owner, poll.Wait{Enough: v.council.Quorum(), Grace: poll.AskGrace, Limit: poll.AskLimit}))
	bodies := make([][]byte, len(lane))
	wanted := slices.DeleteFunc(slices.Clone(lane), func(l history.Link) bool { return l.Entry.Kind.Succeeds() })
	v.readBodies(ctx, wanted, func(l history.Link, p []byte) { bodies[l.Entry.Height-1] = p })
	for i, l := range lane {
		switch l.Entry.Kind {
		case ledger.KindEnrol:
			body, _ := ledger.ParseEnrolBody(bodies[i]) // one that is missing has no grant
			if g, err := ledger.VerifyGrant(body.Grant, ch.Owner, ch.ID()); err == nil {
				b.names[g.Device], b.about[l.CID], b.grants = g.Name, g.Device, append(b.grants, body.Grant)
			}
		case ledger.KindRevoke:
			if body, err := ledger.ParseRevokeBody(bodies[i]); err == nil {
				b.revoked[body.Device], b.about[l.CID] = true, body.Device
			}
		}
	}
	return b
}

// Grants returns the grants of all devices that were ever enrolled, as far as they can be read.
func (v *Visit) Grants(ctx context.Context) []ident.Signed { return v.deviceBook(ctx).grants }

// named gives each case the name of the device that asks, if that can be read.
func (v *Visit) named(ctx context.Context, cases []requests.Case) []requests.Case {
	for i, k := range cases {
		if k.Asker == "" && k.Request.By != v.council.InForce.Owner {
			cases[i].Asker = v.deviceBook(ctx).names[k.Request.By]
		}
		cases[i].Newcomers = v.newcomersOf(ctx, k)
	}
	return cases
}
