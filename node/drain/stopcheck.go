package drain

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/store"
)

// StopChecker answers whether this node can be stopped, from what it knows now: who answers
// a hello, what the audits have found, and where the ledgers say that shards are.
type StopChecker struct {
	Volume   *volume.Volume
	Node     ident.PublicKey
	Operator ident.PublicKey // whose node this is
	Charters *members.Charters
	At       func(node ident.PublicKey) ledgerrpc.Auditor
	Nodes    func(ctx context.Context, first ...ident.PublicKey) ([]p2p.Node, error) // these, and others
	Lost     *members.LostVotes
	Now      func() time.Time
}

// errRemoved says why a removed operator's node never learns that its shards have moved.
var errRemoved = errors.New("this node's operator was removed; ask the vault's owner whether the shards here are still needed")

// Check asks about every vault of which something is here. A node whose volume is not
// there serves nothing: nothing depends on it now.
func (s *StopChecker) Check(ctx context.Context) (StopReport, error) {
	out := StopReport{Can: true, Vaults: []StopVault{}}
	if s.Volume.Paused() != nil {
		return out, nil
	}
	nodes, err := s.Nodes(ctx)
	if err != nil && len(nodes) == 0 {
		return out, err
	}
	answering := s.answering(nodes)
	views, others, err := s.known(ctx, answering)
	if err != nil {
		return out, err
	}
	var here map[ident.CID]held
	if len(others) > 0 {
		if here, err = s.count(ctx); err != nil {
			return out, err
		}
	}
	for _, vault := range others {
		v, err := s.ask(ctx, vault, here[vault], answering)
		if err != nil {
			out.Can = false
			out.Vaults = append(out.Vaults, StopVault{Vault: vault.String(), Why: "its members do not answer: " + err.Error()})
			continue
		}
		views = append(views, v)
	}
	if unmet := unmet(views, answering); len(unmet) > 0 {
		more, _ := s.Nodes(ctx, unmet...)
		maps.Copy(answering, s.answering(more))
		nodes = append(nodes, more...)
	}
	for _, v := range views {
		v.absent = s.absent(v.charter, nodes, answering)
		one := v.judge()
		out.Can = out.Can && one.Why == ""
		out.Vaults = append(out.Vaults, one)
	}
	return out, nil
}

// held is what this node has of a vault, outside the trash.
type held struct {
	shards int64
	most   int // of one segment
}

// countPage is how many shard records are read at once.
const countPage = 4096

// count goes through the book, where the shards of a segment follow each other.
func (s *StopChecker) count(ctx context.Context) (map[ident.CID]held, error) {
	all := map[ident.CID]held{}
	err := s.Volume.Use(ctx, func(p *volume.Stores) error {
		var last store.Key
		for run := 0; ctx.Err() == nil; {
			keys, next, err := p.Book.Page(last, countPage, func(r book.Record) bool { return !r.Trashed })
			for _, k := range keys {
				if k.Vault != last.Vault || k.Segment != last.Segment {
					run = 0
				}
				last, run = k, run+1
				all[k.Vault] = held{all[k.Vault].shards + 1, max(all[k.Vault].most, run)}
			}
			if err != nil || !next.Vault.Defined() {
				return err
			}
		}
		return ctx.Err()
	})
	return all, err
}

// absent counts the other operators that a charter admits and of which no node is up.
func (s *StopChecker) absent(charter ledger.Charter, nodes []p2p.Node, answering map[ident.PublicKey]bool) int {
	up := map[ident.PublicKey]bool{s.Operator: true}
	for _, n := range nodes {
		if answering[n.Certificate.Node] {
			up[n.Certificate.Operator] = true
		}
	}
	maps.DeleteFunc(up, func(operator ident.PublicKey, _ bool) bool { return !charter.Admits(operator) })
	return charter.Operators() - len(up)
}

// unmet lists members and holders that were not among the nodes that answered: in a large
// network not all are asked at first.
func unmet(views []stopView, answering map[ident.PublicKey]bool) []ident.PublicKey {
	all := map[ident.PublicKey]bool{}
	for _, v := range views {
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
	}
	maps.DeleteFunc(all, func(node ident.PublicKey, _ bool) bool { _, met := answering[node]; return met })
	return slices.Collect(maps.Keys(all))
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
func (s *StopChecker) known(ctx context.Context, answering map[ident.PublicKey]bool) (views []stopView, others []ident.CID, err error) {
	err = s.Volume.Use(ctx, func(p *volume.Stores) error {
		elsewhere := p.Book.VaultUsage()
		for _, vault := range p.Member.All() {
			charter, err := p.Member.Charter(vault)
			if err != nil {
				return err
			}
			if _, member := charter.MemberByNode(s.Node); !member {
				continue // a former member audits no more, so it asks like any holder
			}
			delete(elsewhere, vault)
			v := stopView{charter: charter, me: s.Node, lost: s.lostIn(vault), missing: map[custody.Shard]bool{}, up: serving(p.Board, vault, answering)}
			if v.custody, err = p.Member.Custody(vault); err != nil {
				return err
			}
			for shard := range p.Board.Missing(vault) {
				if audit.Holds(v.custody, shard.Node, shard.Shard) { // else it has been rebuilt since
					v.missing[shard.Shard] = true
				}
			}
			views = append(views, v)
		}
		others = slices.SortedFunc(maps.Keys(elsewhere), ident.CID.Compare)
		return nil
	})
	return views, others, err
}

// serving reports whether a node answers and audits have nothing against it.
func serving(board *audit.Board, vault ident.CID, answering map[ident.PublicKey]bool) func(ident.PublicKey) bool {
	found := map[ident.PublicKey]ledger.HolderState{}
	for _, h := range board.Holders(vault) {
		found[h.Node] = h.State
	}
	return func(node ident.PublicKey) bool {
		state, audited := found[node]
		return answering[node] && (!audited || servesAs(state))
	}
}

func servesAs(s ledger.HolderState) bool { return s == ledger.HolderOK || s == ledger.HolderDraining }

// ask describes a vault of which this node is no member, by its members' audit reports.
func (s *StopChecker) ask(ctx context.Context, vault ident.CID, here held, answering map[ident.PublicKey]bool) (stopView, error) {
	v := stopView{me: s.Node, here: here, answering: answering, lost: s.lostIn(vault)}
	chain, err := s.Charters.Newest(ctx, vault)
	if err != nil {
		return v, err
	}
	if v.charter = chain.Current(); !v.charter.Admits(s.Operator) {
		return v, errRemoved
	}
	for _, c := range chain.Since(chain.ID()) {
		if !slices.ContainsFunc(v.shares, func(s share) bool { return s.code == c.Coded() }) {
			v.shares = append(v.shares, share{c.Coded(), chain.Share(c.Coded())})
		}
	}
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
	mine, reporters := ledger.Judged(reports, s.Node)
	v.unaudited = reporters <= v.charter.Faults() || mine.Shards != here.shards
	v.up = func(node ident.PublicKey) bool {
		h, members := ledger.Judged(reports, node)
		return answering[node] && (members == 0 || servesAs(h.State) && h.Missing == 0)
	}
	return v, nil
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
