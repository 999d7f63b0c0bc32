package visit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/network"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/guardian"
	"holdfast/vault/news"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/replica/releases"
)

// Visit is a vault as somebody sees it who has no device in it: a guardian. It opens
// no snapshot, and knows devices by name only after ReadAs. It is used by one goroutine at a time.
type Visit struct {
	finder   lookup.Finder
	council  poll.Council
	chain    ledger.Chain
	releases *releases.Set // that members have shown in this visit; kept nowhere
	place    guardian.Place
	lanes    func(ledger.Member) laneReader
	warn     func(string)
	outdated bool // the chain lacks a charter

	bodies       func(ledger.Member) bodyReader // nil without ReadAs
	devices      *deviceBook                    // nil until it is needed
	mail         MailState
	participants *network.List   // nil until it is needed, and in an open network
	cache        string          // a folder; empty without UseCache
	guardian     ident.PublicKey // zero without ReadAs
}

// Open joins the network and finds the vault's members. The caller closes it.
func Open(ctx context.Context, l lookup.Lookup) (*Visit, error) {
	f, nodes, err := l.Connect(ctx)
	if err != nil {
		return nil, err
	}
	chain, outdated, err := f.Newest(ctx, l.Vault, nodes)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("find vault: %w", err), f.Close())
	}
	lanes := func(m ledger.Member) laneReader { return f.Client.Member(m.Node, ident.Signed{}) }
	own := l.Options.WithDefaults().Now
	now := func() time.Time { return lookup.VouchedBy(own(), nodes, chain) }
	place := guardian.Place{Vault: l.Vault, Network: chain.Current().Network, Bootstrap: lookup.KitAddrs(chain.Current(), nodes, nil)}
	return &Visit{f, poll.Council{
		InForce: chain.Current(), Chain: chain, Now: now, Warn: l.Options.WithDefaults().Warn,
		Grants: func(ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) { return g, false, false },
		Member: func(m ledger.Member) poll.Seat { return f.Client.Member(m.Node, ident.Signed{}) },
	}, chain, releases.New(""), place, lanes, l.Options.WithDefaults().Warn, outdated, nil, nil, MailState{}, nil, "", ident.PublicKey{}}, nil
}

// Place says where the vault is found: what a guardian keeps beside the key.
func (v *Visit) Place() guardian.Place { return v.place }

// Close leaves the network.
func (v *Visit) Close() error { return v.finder.Close() }

// Charter is the vault's newest.
func (v *Visit) Charter() ledger.Charter { return v.council.InForce }

// Cases lists what was requested, the newest first, and hands each member what it has
// not heard yet. It warns if the list may be incomplete. Finished automatic expiries may be missing.
func (v *Visit) Cases(ctx context.Context) ([]requests.Case, error) {
	return v.warned(v.docket(ctx, v.learnReleases(ctx)))
}

// AllCases is Cases with all that were ever carried out. It costs by the vault's age.
func (v *Visit) AllCases(ctx context.Context) ([]requests.Case, error) {
	shown := v.learnReleases(ctx)
	cases, st, err := requests.WholeDocket(ctx, v.council, v.releases, "")
	return v.warned(v.named(ctx, cases), poll.AlsoAsked(st, shown), err)
}

// warned passes a list on, with a warning if it may be incomplete.
func (v *Visit) warned(cases []requests.Case, st poll.Standing, err error) ([]requests.Case, error) {
	if doubt := v.doubt(st); err == nil && doubt != nil {
		v.warn("there may be more requests: " + doubt.Error())
	}
	return cases, err
}

// doubt says why there may be more than members have shown.
func (v *Visit) doubt(st poll.Standing) error {
	if v.outdated {
		return lookup.ErrOutdated
	}
	return cmp.Or(st.Enough(), v.releases.Explained(v.council.Now()))
}

// wholeDocket also waits for a long list of certificates: a release may be missing from the members' cases.
func (v *Visit) wholeDocket(ctx context.Context) ([]requests.Case, poll.Standing, error) {
	return v.docket(ctx, v.learn(ctx, releases.AskAll(ctx, v.council, v.releases, v.charterNamed)))
}

func (v *Visit) docket(ctx context.Context, shown []poll.Answer[releases.Shown]) ([]requests.Case, poll.Standing, error) {
	cases, st, err := requests.Docket(ctx, v.council, v.releases)
	return v.named(ctx, cases), poll.AlsoAsked(st, shown), err
}

func (v *Visit) learnReleases(ctx context.Context) []poll.Answer[releases.Shown] {
	return v.learn(ctx, releases.Ask(ctx, v.council, v.releases)())
}

func (v *Visit) learn(ctx context.Context, shown []poll.Answer[releases.Shown]) []poll.Answer[releases.Shown] {
	// What does not verify is not taken in: it must not hide what other members show.
	releases.Learn(ctx, v.council, v.releases, shown, v.charterNamed)
	return shown
}

func (v *Visit) charterNamed(id ident.CID) (ledger.Charter, bool) { return v.chain.At(id) }

// News lists what has happened in the vault, as far as somebody without a device may know
// it: devices have names only after ReadAs. If there may be more that too few members answered for, the news
// come with an error.
func (v *Visit) News(ctx context.Context) ([]news.News, error) {
	cases, st, err := v.wholeDocket(ctx)
	if err != nil {
		return nil, err
	}
	lanes := v.askLane(ctx, v.council.InForce.Owner, poll.Wait{Enough: len(v.council.InForce.Members), Limit: poll.AskLimit})
	st, owner := poll.AlsoAsked(st, lanes), bestLane(lanes)
	if n := len(owner); n > 0 && owner[n-1].Entry.Kind.Succeeds() && owner[n-1].Entry.Charter == v.council.InForce.CID() {
		v.outdated = true
	}
	v.countCommits(ctx, cases)
	c := news.Chronicle{
		Charters: v.chain.Since(v.chain.ID()), Device: v.deviceBook(ctx).nameIn, Owner: owner, Cases: cases,
		Released: v.releases.CertifiedAt, Unusual: v.unusual(ctx, cases), Now: v.council.Now(),
	}.WithUndoEnds(ctx, v.council)
	return c.News(), cmp.Or(v.doubt(st), c.Doubt())
}

// provedLane is a lane as far as one member has proved it.
type provedLane struct {
	links   []history.Link
	attempt int64 // of the last link's certificate
}

// askLane fetches a lane from every member.
func (v *Visit) askLane(ctx context.Context, lane ident.PublicKey, wait poll.Wait) []poll.Answer[provedLane] {
	return poll.Gather(ctx, v.council.InForce.Members, wait, func(ctx context.Context, m ledger.Member) (provedLane, error) {
		return v.laneOf(ctx, m, lane)
	})
}

// bestLane returns the entries of the member that proves most. Of two heads at one height, the
// one certified at the earlier attempt has lost its place.
func bestLane(answers []poll.Answer[provedLane]) []history.Link {
	var best provedLane
	for _, a := range answers {
		// Also of a member that broke off: each link is proved.
		if cmp.Or(cmp.Compare(len(a.Value.links), len(best.links)), cmp.Compare(a.Value.attempt, best.attempt)) > 0 {
			best = a.Value
		}
	}
	return best.links
}

// laneOf fetches a lane from one member.
func (v *Visit) laneOf(ctx context.Context, m ledger.Member, lane ident.PublicKey) (got provedLane, err error) {
	for {
		page, err := v.lanes(m).Links(ctx, v.chain.ID(), lane, int64(len(got.links)+1), ledgerrpc.MaxLinks)
		if err != nil || len(page) == 0 {
			return got, err
		}
		for _, p := range page {
			height := len(got.links)
			l, attempt, err := v.prove(p, lane, int64(height+1))
			if err != nil || height > 0 && l.Entry.Prev != got.links[height-1].CID {
				return got, errors.Join(poll.ErrFork, err)
			}
			got = provedLane{append(got.links, l), attempt}
		}
	}
}

// prove verifies an encoded link, which must stand in a lane at a height. It also returns the attempt
// of its certificate.
func (v *Visit) prove(encoded []byte, lane ident.PublicKey, height int64) (history.Link, int64, error) {
	link, err := ledger.ParseLink(encoded)
	if err != nil {
		return history.Link{}, 0, err
	}
	e, cert, err := v.chain.Verify(link)
	if err != nil || e.Lane != lane || e.Height != height {
		return history.Link{}, 0, errors.Join(poll.ErrFork, err)
	}
	return history.Link{CID: e.CID(), Entry: e, Time: cert.Time()}, cert.Attempt, nil
}

// Case finds a request by the beginning of its name.
func (v *Visit) Case(ctx context.Context, ref string) (requests.Case, error) {
	cases, err := v.Cases(ctx)
	if err != nil {
		return requests.Case{}, err
	}
	if k, err := requests.Find(cases, ref); !errors.Is(err, requests.ErrNoRequest) {
		return k, err // a veto does not wait for certificates
	}
	v.learn(ctx, releases.AskAll(ctx, v.council, v.releases, v.charterNamed))
	cases, heard, err := requests.WholeDocket(ctx, v.council, v.releases, ref)
	if err != nil {
		return requests.Case{}, err
	}
	return requests.FindAmong(v.named(ctx, cases), heard, ref)
}

// Opine approves or vetoes a request with a guardian's key. It returns how many
// members keep the opinion.
func (v *Visit) Opine(ctx context.Context, k requests.Case, stance ledger.Stance, key ident.PrivateKey) (int, error) {
	kept, err := requests.Opine(ctx, v.council, k, stance, key)
	if warning := requests.VetoWarning(v.council, stance, kept); err == nil && warning != "" {
		v.warn(warning)
	}
	if warning := requests.OverrideWarning(v.council, k, stance, key.Public()); err == nil && warning != "" {
		v.warn(warning)
	}
	return kept, err
}

// Undo takes a case's certified releases back with a guardian's key, and returns how
// many.
func (v *Visit) Undo(ctx context.Context, k requests.Case, key ident.PrivateKey) (int, error) {
	return requests.Undo(ctx, v.council, k, key)
}
