package follow

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/status"
)

const (
	askLimit    = 15 * time.Second // for each round of questions before a change; a node that is down uses it up
	glanceLimit = time.Second      // that a status waits for the list in all, if it has nothing else to wait for
)

// Gather asks for the list, the newcomers' nodes and the members' audits. The session must have synced. It
// needs no pass, and fails with pass.ErrUnclaimed in an open network.
func Gather(ctx context.Context, s *vault.Session) (Facts, *network.List, error) {
	n, round, err := refresh(ctx, s)
	if err != nil {
		return Facts{}, nil, err
	}
	list := n.List
	limited, cancel := pace.Within(ctx, askLimit)
	defer cancel()
	up := slices.DeleteFunc(list.Nodes(), func(node ident.PublicKey) bool { return !round[node] })
	fan.Each(up, networkrpc.AtOnce, func(node ident.PublicKey) { _, _ = s.Replica.Host.Greet(limited, node) }) // one that fails is unusable
	f, err := factsOf(s, n)
	if err != nil {
		return f, nil, err
	}
	open, _ := s.Requests.OpenCases(ctx) // a change asks again, and names what it voids
	for _, k := range open {
		if next, ok := k.Successor(s.Replica.Charter()); ok {
			f.Requested = append(f.Requested, next)
		}
	}
	reports := s.Holders.AskAudits(ctx)
	for _, m := range s.Replica.Charter().Members {
		h, _ := holders.Audited(reports, m.Node, s.Holders.MinAuditors())
		// A node that has lost its disk still greets, so only an answer about the vault counts, as in a status.
		answers := func(a poll.Answer[ledger.Heads]) bool { return a.Err == nil && a.Member.Node == m.Node }
		if !slices.ContainsFunc(s.Replica.Heard(), answers) {
			f.addSilent(m.Node, h.State == ledger.HolderGone)
		}
	}
	return f, list, nil
}

func (f *Facts) addSilent(node ident.PublicKey, givenUp bool) {
	f.Silent = append(f.Silent, node)
	if givenUp {
		f.Gone = append(f.Gone, node)
	}
}

// addEmptied adds the members that are down and hold no shards, as after all of theirs were rebuilt on a spare operator.
func (f *Facts) addEmptied(ch ledger.Charter, st status.Status) {
	for _, m := range ch.Members {
		i := slices.IndexFunc(st.Down(), func(s status.Server) bool { return s.Votes && s.Operator == m.Name })
		if i >= 0 && !slices.Contains(f.Silent, m.Node) {
			f.addSilent(m.Node, st.Down()[i].Lasting)
		}
	}
}

func refresh(ctx context.Context, s *vault.Session) (*pass.Network, network.Round, error) {
	first, cancel := pace.Within(ctx, askLimit)
	defer cancel()
	n, round, err := pass.OfVault(first, s.Replica.Home.Dir, s.Replica.Host, s.Replica.Charter())
	if n == nil {
		return nil, nil, err
	}
	if !answered(round) { // a silent member has used up the time in which the list was found
		second, cancel := pace.Within(ctx, askLimit)
		defer cancel()
		if round, err = n.Refresh(second, s.Replica.Host); !answered(round) {
			return nil, nil, err
		}
	}
	return n, round, ctx.Err() // a list that cannot be saved is still current
}

func answered(round network.Round) bool {
	for _, merged := range round {
		if merged {
			return true
		}
	}
	return false
}

// factsOf returns what a session knows without asking. Only the declined operators can fail, and the rest holds even then.
func factsOf(s *vault.Session, n *pass.Network) (Facts, error) {
	f := Facts{Participants: n.List.Participants(), Self: n.Self}
	f.Nodes = slices.DeleteFunc(s.Replica.Host.Known(), func(n p2p.Node) bool { return n.Seen.IsZero() })
	f.Update(s)
	f.Missed = missed(s.Replica.Home.Dir, s.Replica.Vault())
	var err error
	f.Declined, err = s.Charters.Declined()
	return f, err
}

// Update takes up the charter in force, and who can vote under it.
func (f *Facts) Update(s *vault.Session) {
	f.Chain, f.Now, f.Lost, f.Requested = s.Replica.Chain(), s.Replica.Options.Now(), nil, nil
	for _, l := range s.Replica.Voters().Lost {
		f.Lost = append(f.Lost, l.Operator)
	}
}

// Glance is a search for the list that runs beside a status.
type Glance struct {
	session *vault.Session
	begun   time.Time
	stop    context.CancelFunc
	done    chan struct{}
	network *pass.Network // valid once done is closed; nil in an open network
	round   network.Round // likewise
}

// Begin starts a Glance for a session that has synced. The caller must Stop it.
func Begin(ctx context.Context, s *vault.Session) *Glance {
	ctx, stop := context.WithCancel(ctx)
	g := &Glance{session: s, begun: time.Now(), stop: stop, done: make(chan struct{})}
	home, host, charter := s.Replica.Home.Dir, s.Replica.Host, s.Replica.Charter()
	go func() {
		defer close(g.done)
		g.network, g.round, _ = pass.OfVault(ctx, home, host, charter) // a round that is cut short keeps what it has merged
	}()
	return g
}

// Stop ends the search, and waits for that.
func (g *Glance) Stop() {
	g.stop()
	<-g.done
}

// Open returns what is due and not declined, by the answers so far. It reports false if no list was found.
func (g *Glance) Open(st status.Status) (items []Item, growth Growth, closed bool) {
	select {
	case <-g.done:
	case <-time.After(time.Until(g.begun.Add(glanceLimit))):
	}
	if g.Stop(); g.network == nil {
		return nil, growth, false
	}
	f, _ := factsOf(g.session, g.network) // declined operators are then shown again
	for _, h := range st.Holders {
		if h.Err != nil {
			f.addSilent(h.Node, h.State == ledger.HolderGone)
		}
	}
	f.addEmptied(g.session.Replica.Charter(), st)
	for _, p := range f.Participants {
		if !f.hasAnswered(p.Key) && !slices.ContainsFunc(p.Nodes, func(node ident.PublicKey) bool { return g.round[node] }) {
			f.Unheard = append(f.Unheard, p.Key)
		}
	}
	if f.Chain.Current().Follows() {
		return f.leftByMembers(), growth, true
	}
	items = f.Open()
	plan := f.Plan()
	for _, s := range plan.Steps {
		guarded := len(f.Chain.Current().Guardians) > 0
		if i := slices.Index(items, s.Item); i >= 0 {
			items[i].Waits = s.Outcome == NeedsGuardians || guarded && s.Taken() && len(s.Why) > 0
			items[i].NoSuccessor = s.Outcome == NeedsOperator
		}
	}
	return items, plan.Growth, true
}
