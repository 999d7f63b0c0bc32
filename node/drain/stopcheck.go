package drain

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/placement/relays"
	"holdfast/store"
)

// StopChecker answers whether this node can be stopped, from what it knows now: who
// serves, what the audits have found, and where the ledgers say that shards are.
type StopChecker struct {
	Volume   *volume.Volume
	Node     ident.PublicKey
	Operator ident.PublicKey // whose node this is
	Charters *members.Charters
	At       func(node ident.PublicKey) ledgerrpc.Auditor
	Counter  func(node ident.PublicKey) ledgerrpc.Counter
	Nodes    func(ctx context.Context, first ...ident.PublicKey) ([]p2p.Node, error) // these, and others
	Known    members.KnownPeers
	Holder   func(chain ledger.Chain, node ident.PublicKey) shardrpc.Holder // another node's shelf
	Relaying Relaying
	Lost     *members.LostVotes
	Agreed   func(vault ident.CID) findings.Agreed
	Handed   Handed
	Now      func() time.Time

	// Heads asks another member for its signed heads. If it is nil, Lost says who cannot vote.
	Heads func(ctx context.Context, node ident.PublicKey, vault ident.CID, nonce [16]byte) (ident.Signed, error)
}

// errRemoved says that a vault's members show this node no audits any more.
var errRemoved = errors.New("this node's operator was removed, and the members do not confirm yet that its shards have moved; holdfast node leave waits for that")

// Check asks about every vault of which something is here, except those in without. A node whose volume is not
// there serves nothing: only the nodes that it relays depend on it now.
func (s *StopChecker) Check(ctx context.Context, without ...ident.CID) (StopReport, error) {
	out := StopReport{Can: true, Vaults: []StopVault{}}
	if s.Volume.Paused() != nil {
		cut, spare := s.cutOff(ctx)
		out.addRelaying(cut, spare, nil)
		return out, nil
	}
	if err := s.Volume.Use(ctx, func(p *volume.Stores) error { return allIndexed(ctx, p) }); err != nil {
		out.Can, out.Why = false, err.Error()
		return out, nil
	}
	nodes, err := s.Nodes(ctx)
	if err != nil && len(nodes) == 0 {
		return out, err
	}
	answering := s.answering(nodes)
	here, err := s.count(ctx)
	if err != nil {
		return out, err
	}
	views, others, err := s.known(ctx, here, answering)
	if err != nil {
		return out, err
	}
	views = slices.DeleteFunc(views, func(v stopView) bool { return out.leavesOut(v.charter.ID(), without) })
	others = slices.DeleteFunc(others, func(vault ident.CID) bool { return out.leavesOut(vault, without) })
	cut, spare := s.cutOff(ctx)
	round := &stopRound{here: here, nodes: nodes, answering: answering, cut: cut, judged: map[ident.PublicKey]bool{}}
	out.Vaults = s.judgeAll(ctx, round, views, others)
	// A member that may have missed entries or losses must also pass as a holder that knows no segments.
	passed := slices.DeleteFunc(views, func(v stopView) bool {
		return here[v.charter.ID()].shards == 0 || out.of(v.charter.ID().String()).Why != ""
	})
	for _, e := range s.judgeAll(ctx, round, nil, s.behind(ctx, passed, answering)) {
		if e.Why != "" {
			e.Member, e.Unknown = true, "too few members confirm that this node's ledger is current, so this is an estimate"
			if slices.ContainsFunc(passed, func(v stopView) bool { return v.outdated && v.charter.ID().String() == e.Vault }) {
				e.Unknown = "this node has no recent audits of its own, so this is an estimate"
			}
			e.Warning = out.of(e.Vault).Warning
			*out.of(e.Vault) = e
		}
	}
	out.Can = !slices.ContainsFunc(out.Vaults, func(v StopVault) bool { return v.Why != "" })
	out.addRelaying(cut, spare, round.judged)
	return out, nil
}

// stopRound is what one check has found out about this node and the others.
type stopRound struct {
	here      map[ident.CID]held
	nodes     []p2p.Node // that were met so far
	answering map[ident.PublicKey]bool
	cut       relays.Map               // nodes that have no other relay than this one
	judged    map[ident.PublicKey]bool // their operators, if a judged vault admits them
}

// leavesOut reports whether a vault is in without, and then names it in the report.
func (r *StopReport) leavesOut(vault ident.CID, without []ident.CID) bool {
	left := slices.Contains(without, vault)
	if left {
		r.Without = append(r.Without, vault.String())
	}
	return left
}

// of returns the verdict on a vault that the report has.
func (r StopReport) of(vault string) *StopVault {
	return &r.Vaults[slices.IndexFunc(r.Vaults, func(v StopVault) bool { return v.Vault == vault })]
}

// judgeAll judges views, and other vaults by their members' reports.
func (s *StopChecker) judgeAll(ctx context.Context, r *stopRound, views []stopView, others []ident.CID) []StopVault {
	out, answering := []StopVault{}, r.answering
	for _, vault := range others {
		v, err := s.ask(ctx, vault, r.here[vault], answering)
		switch {
		case err == nil:
			views = append(views, v)
		case !errors.Is(err, errRemoved):
			out = append(out, StopVault{Vault: vault.String(), Why: "its members give no report: " + err.Error()})
		case s.emptied(ctx, v.charter):
			out = append(out, StopVault{Vault: vault.String(), Quorum: v.charter.Quorum()})
		default:
			out = append(out, StopVault{Vault: vault.String(), Why: err.Error()})
		}
	}
	if unmet := unmet(views, answering); len(unmet) > 0 {
		more, _ := s.Nodes(ctx, unmet...)
		maps.Copy(answering, s.answering(more))
		r.nodes = append(r.nodes, more...)
	}
	s.probe(ctx, views, r.nodes, answering)
	s.askVoters(ctx, views, answering)
	known := slices.Concat(s.Known(), r.nodes)
	for _, v := range views {
		v.cut = r.cut
		v.absent = s.absent(v, known, answering)
		one := v.judge()
		owed, err := s.Handed.owed(ctx, s.Volume, v.charter)
		if v.judgeLogs(&one, owed, func(v stopView) int { return s.absent(v, known, answering) }); err != nil {
			one.Why = "its logs cannot be listed: " + err.Error()
		}
		s.judgeTakers(&one, v.charter, r.nodes)
		out = append(out, one)
		for _, d := range r.cut {
			o := d.Certificate.Operator
			r.judged[o] = r.judged[o] || v.charter.Admits(o)
		}
	}
	return out
}

// emptied reports whether a quorum of a vault's members places nothing with this node, and no log is owed.
func (s *StopChecker) emptied(ctx context.Context, charter ledger.Charter) bool {
	if owed, err := s.Handed.owed(ctx, s.Volume, charter); err != nil || owed.files > 0 {
		return false
	}
	words, _, err := askHeld(ctx, s.Counter, charter, s.Node)
	return err == nil && ledger.Emptied(charter, words)
}

// currentAtOnce is how many vaults' members are asked at once: the whole answer is due within a minute.
const currentAtOnce = 16

// behind returns the vaults whose audits here are outdated, or whose ledgers are not confirmed as current.
func (s *StopChecker) behind(ctx context.Context, views []stopView, answering map[ident.PublicKey]bool) (vaults []ident.CID) {
	current := fan.Map(views, currentAtOnce, func(v stopView) bool { return !v.outdated && s.current(ctx, v, answering) })
	for i, v := range views {
		if !current[i] {
			vaults = append(vaults, v.charter.ID())
		}
	}
	return vaults
}

// current reports whether a quorum, this member included, places as much here as its own ledger, under
// the same charter. One of them is honest and knows any final entry that this one has missed. Each
// stranger takes one member more.
func (s *StopChecker) current(ctx context.Context, v stopView, answering map[ident.PublicKey]bool) bool {
	nonce, err := members.NewNonce()
	if err != nil {
		return false
	}
	own, all := custody.Held{}, v.custody.Held()
	for _, number := range v.custody.Of(s.Node) {
		own.Shards, own.Bytes = own.Shards+all[number].Shards, own.Bytes+all[number].Bytes
	}
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	var lacking atomic.Int64
	lacking.Store(int64(min(v.charter.Quorum()+v.chain.Strangers(), len(v.charter.Members)) - 1))
	others := slices.DeleteFunc(slices.Clone(v.charter.Members), func(m ledger.Member) bool { return m.Node == s.Node || !answering[m.Node] })
	members.AskAll(ctx, others, func(ctx context.Context, m ledger.Member) (h ledger.Held, err error) {
		signed, err := s.Counter(m.Node).Held(ctx, v.charter.ID(), nonce, s.Node)
		if err == nil {
			h, err = ledger.VerifyHeld(signed, v.charter, m, s.Node)
		}
		agrees := err == nil && h.Nonce == nonce && h.Charter == v.charter.CID() && own == custody.Held{Shards: h.Shards, Bytes: h.Bytes}
		if agrees && lacking.Add(-1) == 0 {
			enough()
		}
		return h, err
	})
	return lacking.Load() <= 0
}

// held is what this node has of a vault, outside the trash.
type held struct {
	shards int64
	most   int // of one segment
}

// count goes through the shelf, where the shards of a segment follow each other. The book would not
// do: one that was replaced is empty until it is reconciled.
func (s *StopChecker) count(ctx context.Context) (map[ident.CID]held, error) {
	all := map[ident.CID]held{}
	err := s.Volume.Use(ctx, func(p *volume.Stores) error {
		p.SurveyOnce(ctx) // an index may be an old copy
		for vault := range p.Book.VaultUsage() {
			all[vault] = held{} // its shards may be in the trash, or on a volume that is away
		}
		last, run := store.Key{}, 0
		for info, err := range p.Shelf.List(ctx, ident.CID{}) {
			if errors.Is(err, store.ErrPaused) {
				break // a volume that is away serves nothing now
			}
			if err != nil {
				return err
			}
			k := info.Key
			if k.Vault != last.Vault || k.Segment != last.Segment {
				run = 0
			}
			last, run = k, run+1
			all[k.Vault] = held{all[k.Vault].shards + 1, max(all[k.Vault].most, run)}
		}
		return ctx.Err()
	})
	return all, err
}

// probe marks those nodes as not answering that lack a volume. They greet like any other, and audits
// find them hours later. Each is asked for a shard that does not exist, which it can deny only after
// it has looked on all its volumes.
func (s *StopChecker) probe(ctx context.Context, views []stopView, nodes []p2p.Node, answering map[ident.PublicKey]bool) {
	whole := map[ident.PublicKey]bool{}
	for _, v := range views {
		others := v.others()
		for _, n := range nodes {
			if c := n.Certificate; v.unaudited && c.Node != s.Node && v.charter.Admits(c.Operator) {
				others[c.Node] = true // it may be a holder that no audit lists yet
			}
		}
		var ask []ledger.Member
		for node := range others {
			if answering[node] && !whole[node] {
				ask, answering[node] = append(ask, ledger.Member{Node: node}), false
			}
		}
		for _, a := range members.AskAll(ctx, ask, func(ctx context.Context, m ledger.Member) (looked bool, _ error) {
			_, err := s.Holder(v.chain, m.Node).Has(ctx, []shardrpc.Ref{{Segment: v.charter.ID()}})
			if errors.Is(err, shardrpc.ErrForbidden) {
				return false, nil // it has its main volume; the next vault may tell more
			}
			return true, err
		}) {
			answering[a.Member.Node], whole[a.Member.Node] = true, a.Value
		}
	}
}

// absent counts the other admitted operators of which no node is up, except those that are known to
// own one of the listed holders: that one is counted already.
func (s *StopChecker) absent(v stopView, nodes []p2p.Node, answering map[ident.PublicKey]bool) int {
	counted := map[ident.PublicKey]bool{s.Operator: true}
	for _, n := range nodes {
		if answering[n.Certificate.Node] && !v.cut.Has(n.Certificate.Node) || slices.Contains(v.holders, n.Certificate.Node) {
			counted[n.Certificate.Operator] = true
		}
	}
	for _, m := range v.charter.Members {
		if slices.Contains(v.holders, m.Node) {
			counted[m.Operator] = true
		}
	}
	maps.DeleteFunc(counted, func(operator ident.PublicKey, _ bool) bool { return !v.charter.Admits(operator) })
	return v.charter.Operators() - len(counted)
}

// unmet lists members and holders that were not among the nodes that answered: in a large
// network not all are asked at first.
func unmet(views []stopView, answering map[ident.PublicKey]bool) []ident.PublicKey {
	all := map[ident.PublicKey]bool{}
	for _, v := range views {
		maps.Copy(all, v.others())
	}
	maps.DeleteFunc(all, func(node ident.PublicKey, _ bool) bool { _, met := answering[node]; return met })
	return slices.Collect(maps.Keys(all))
}

// others returns the vault's members and known holders, without this node.
func (v stopView) others() map[ident.PublicKey]bool {
	all := map[ident.PublicKey]bool{}
	for _, m := range v.charter.Members {
		all[m.Node] = true
	}
	for _, node := range v.holders {
		all[node] = true
	}
	if v.custody != nil {
		for _, h := range v.custody.Holders() {
			all[h.Node] = true
		}
	}
	delete(all, v.me)
	return all
}

// lostIn says which members of a vault have lost their votes, as far as this node knows.
func (s *StopChecker) lostIn(vault ident.CID) func(ledger.Member) bool {
	return func(m ledger.Member) bool { return s.Lost.Has(members.Voter{Vault: vault, Vote: m.Vote}) }
}

// answering returns the nodes that answer now and have not said that they go away.
func (s *StopChecker) answering(nodes []p2p.Node) map[ident.PublicKey]bool {
	up := make(map[ident.PublicKey]bool, len(nodes))
	for _, n := range nodes {
		up[n.Certificate.Node] = n.StateAt(s.Now()) != p2p.Away
	}
	return up
}

// known describes the vaults of which this node is a member, and names the others.
func (s *StopChecker) known(ctx context.Context, here map[ident.CID]held, answering map[ident.PublicKey]bool) (views []stopView, others []ident.CID, err error) {
	err = s.Volume.Use(ctx, func(p *volume.Stores) error {
		elsewhere := maps.Clone(here)
		for _, vault := range p.Member.All() {
			chain, err := p.Member.Chain(vault)
			if err != nil {
				return err
			}
			charter := chain.Current()
			if _, member := charter.MemberByNode(s.Node); !member {
				continue // a former member audits no more, so it asks like any holder
			}
			delete(elsewhere, vault)
			v := stopView{chain: chain, charter: charter, me: s.Node, lost: s.lostIn(vault), missing: map[custody.Shard]bool{}, up: serving(p.Board, vault, answering)}
			if v.custody, err = p.Member.Custody(vault); err != nil {
				return err
			}
			for shard := range p.Board.Missing(vault) {
				if audit.Holds(v.custody, shard.Node, shard.Shard) { // else it has been rebuilt since
					v.missing[shard.Shard] = true
				}
			}
			for at := range s.Agreed(vault).Withheld {
				if shard := custody.Shard(at.Ref); audit.Holds(v.custody, at.Node, shard) {
					v.missing[shard] = true
				}
			}
			v.outdated = !slices.ContainsFunc(p.Board.Holders(vault), s.auditedLately)
			views = append(views, v)
		}
		others = slices.SortedFunc(maps.Keys(elsewhere), ident.CID.Compare)
		return nil
	})
	return views, others, err
}

// auditedLately reports whether this node has compared another holder's shards with the ledger in the
// last two days. A board that has no such holder is new or old, and its lack of findings says nothing.
func (s *StopChecker) auditedLately(h audit.Holder) bool {
	return h.Node != s.Node && s.Now().Sub(h.Proof) < 2*audit.DefaultInventory
}

// serving reports whether a node answers and audits have nothing against it.
func serving(board *audit.Board, vault ident.CID, answering map[ident.PublicKey]bool) func(ident.PublicKey) bool {
	faulted := map[ident.PublicKey]bool{}
	for _, h := range board.Holders(vault) {
		faulted[h.Node] = !servesAs(h.State) || h.Unrecorded
	}
	return func(node ident.PublicKey) bool { return answering[node] && !faulted[node] }
}

func servesAs(s ledger.HolderState) bool { return s == ledger.HolderOK || s == ledger.HolderDraining }

// ask describes a vault of which this node is no member, by its members' audit reports.
func (s *StopChecker) ask(ctx context.Context, vault ident.CID, here held, answering map[ident.PublicKey]bool) (stopView, error) {
	v := stopView{me: s.Node, here: here, lost: s.lostIn(vault)}
	chain, err := s.Charters.Newest(ctx, vault)
	if err != nil {
		return v, err
	}
	if v.chain, v.charter = chain, chain.Current(); !v.charter.Admits(s.Operator) {
		return v, errRemoved
	}
	v.shares = sharesOf(chain)
	nonce, err := members.NewNonce()
	if err != nil {
		return v, err
	}
	var reports []ledger.AuditReport
	for _, a := range members.AskAll(ctx, v.charter.Members, func(ctx context.Context, m ledger.Member) (ledger.AuditReport, error) {
		signed, err := s.At(m.Node).Audits(ctx, vault, nonce, ident.PublicKey{})
		if err != nil {
			return ledger.AuditReport{}, err
		}
		return ledger.VerifyAuditReport(signed, v.charter, m, nonce)
	}) {
		reports = append(reports, a.Value)
	}
	if len(reports) < ledger.Unhidden(len(v.charter.Members)) {
		return v, members.ErrSilent
	}
	v.holders = reportedHolders(reports)
	// Liars decide the median of few reports, so good news must also come from more than may lie, or from all.
	complete := func(h ledger.HolderReport) bool { return h.Shards == here.shards }
	whole := func(h ledger.HolderReport) bool { return servesAs(h.State) && h.Missing == 0 }
	mine, _ := ledger.Judged(reports, s.Node)
	v.unaudited = !complete(mine) || saying(reports, s.Node, complete) <= chain.Liars()
	v.up = func(node ident.PublicKey) bool {
		h, members := ledger.Judged(reports, node)
		return answering[node] && (members == 0 || whole(h) && saying(reports, node, whole) >= min(members, chain.Liars()+1))
	}
	return v, nil
}

// saying counts the reports that say so about a holder.
func saying(reports []ledger.AuditReport, node ident.PublicKey, so func(ledger.HolderReport) bool) (n int) {
	for _, r := range reports {
		if h, listed := r.Holder(node); listed && so(h) {
			n++
		}
	}
	return n
}

// sharesOf returns the largest share of each code that a vault has had. With fewer operators than n, a
// backup divides a segment among the members and only those other operators that are up.
func sharesOf(chain ledger.Chain) (shares []share) {
	for _, c := range chain.Since(chain.ID()) {
		code := c.Coded()
		i := slices.IndexFunc(shares, func(s share) bool { return s.code == code })
		if i < 0 {
			i, shares = len(shares), append(shares, share{code, chain.Share(code)})
		}
		if c.Operators() < code.N {
			shares[i].most = max(shares[i].most, code.Share(len(c.Members)))
		}
	}
	return shares
}

// reportedHolders are the nodes with which some member's ledger places shards.
func reportedHolders(reports []ledger.AuditReport) []ident.PublicKey {
	all := map[ident.PublicKey]bool{}
	for _, r := range reports {
		for _, h := range r.Holders {
			if h.Shards > 0 {
				all[h.Node] = true
			}
		}
	}
	return slices.SortedFunc(maps.Keys(all), ident.PublicKey.Compare)
}
