package status

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/holders"
	"holdfast/vault/replica/history"
)

// Ends lists the operators that leave, and what runs out soon or has run out, the earliest first. It knows the nodes that have
// answered in this session: the members after Sync, all holders after a backup or a status.
func (insp *Inspector) Ends(ctx context.Context) []holders.End { return insp.AskEnds(ctx)() }

// AskEnds begins Ends, and leaves the session free meanwhile. What it returns waits for the answers, and must be called.
func (insp *Inspector) AskEnds(ctx context.Context) func() []holders.End {
	now, nodes := insp.Council().Now(), holders.InService(insp.Charter(), insp.Host.Known())
	allowances := insp.askAllowances(ctx, insp.Host.Known(), now)
	return func() []holders.End { return insp.endsWith(ctx, allowances(), nodes, now) }
}

// endsWith adds the other ends to those of allowances.
func (insp *Inspector) endsWith(ctx context.Context, allowances []holders.End, nodes []p2p.Node, now time.Time) []holders.End {
	all := requests.WithPending(holders.FindDepartures(ctx, insp.Host, insp.Chain(), now), insp.Charter(), func() ([]requests.Case, error) {
		return insp.requests.OpenCases(ctx)
	})
	all = append(all, holders.CertificateEnds(insp.Charter(), nodes, now)...)
	all = append(all, allowances...)
	for _, d := range insp.History.Devices() {
		if e, due := grantEnd(d, d.Grant.Device == insp.Device(), now); due {
			e.Name = insp.History.DeviceRef(e.Key)
			all = append(all, e)
		}
	}
	for i := range all {
		all[i].NoQuorum = len(insp.Heard()) > 0 && !insp.Voters().Accept()
	}
	return holders.Earliest(all)
}

// grantEnd decides whether a device's end is told on this machine. That of another device is told only
// if it stops backups, and no longer than ledger.Notice after it: a grant may be meant to run out.
func grantEnd(d history.Device, own bool, now time.Time) (holders.End, bool) {
	g := d.Grant
	if g.Expires == 0 || d.Revoked {
		return holders.End{}, false
	}
	e, due := holders.NewEnd(holders.EndGrant, g.Device, g.Name, ledger.Time(g.Expires), now)
	return e, due && (own || g.Rights.CanAppend() && now.Sub(e.At) < ledger.Notice)
}

// endsLimit is how long nodes are waited for. A backup asks too, and has many later chances to hear a slow one.
const endsLimit = 2 * time.Second

// askAllowances begins to ask nodes until when they take the vault's shards, and whether they evict it.
// The members are asked at the same time, since they know the notices of nodes that are slow.
func (insp *Inspector) askAllowances(ctx context.Context, nodes []p2p.Node, now time.Time) func() []holders.End {
	asked, draining := whomToAsk(insp.Charter(), nodes)
	shelves := map[ident.PublicKey]shardrpc.Holder{}
	for _, m := range asked {
		shelves[m.Node] = insp.Holder(m.Node)
	}
	council, members := insp.Council(), insp.Charter().Members
	infos, heard := make(chan []poll.Answer[shardrpc.Info], 1), make(chan []holders.EvictionAnswer, 1)
	go func() {
		heard <- holders.AskEvictions(ctx, insp.LedgerClient, insp.Vault(), members, council.Promptly(holders.EvictionPatience(members, endsLimit)))
	}()
	go func() {
		infos <- poll.Gather(ctx, asked, council.Promptly(holders.EvictionPatience(asked, endsLimit)), func(ctx context.Context, m ledger.Member) (shardrpc.Info, error) {
			return shelves[m.Node].Info(ctx)
		})
	}()
	return func() []holders.End {
		answers := <-infos
		return append(allowanceEnds(answers, draining, now), holders.EvictionEnds(council, append(<-heard, noticesIn(answers)...))...)
	}
}

// whomToAsk includes the nodes that drain: their allowances no longer matter, but they can still evict the vault.
func whomToAsk(ch ledger.Charter, nodes []p2p.Node) (asked []ledger.Member, draining map[ident.PublicKey]bool) {
	draining = map[ident.PublicKey]bool{}
	for _, n := range nodes {
		if c := n.Certificate; !n.Seen.IsZero() && ch.Admits(c.Operator) {
			asked = append(asked, ledger.Member{Operator: c.Operator, Node: c.Node, Name: holders.NameIn(ch, c)})
			draining[c.Node] = n.State == p2p.Draining
		}
	}
	return asked, draining
}

func noticesIn(answers []poll.Answer[shardrpc.Info]) (all []holders.EvictionAnswer) {
	for _, a := range answers {
		all = append(all, holders.EvictionAnswer{Member: a.Member, Value: eviction.Answer{Own: a.Value.Eviction}, Err: a.Err})
	}
	return all
}

func allowanceEnds(answers []poll.Answer[shardrpc.Info], draining map[ident.PublicKey]bool, now time.Time) (all []holders.End) {
	for _, a := range answers {
		e, due := holders.NewEnd(holders.EndAllowance, a.Member.Operator, a.Member.Name, a.Value.Until, now)
		if notice := a.Value.Eviction; notice.Given() {
			due = due && !notice.Evicted && e.At.Before(notice.End())
		}
		if a.Err == nil && due && !draining[a.Member.Node] {
			all = append(all, e)
		}
	}
	return all
}
