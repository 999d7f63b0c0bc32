package oldvault

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/placement/margin"
	"holdfast/placement/margin/marginrpc"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/segments"
)

// This file holds the brief look at an old vault's nodes. Some of them are usually dead, so it takes no Sync and no samples.

// lastWait is how long the nodes may still take, at least, once the caller has nothing else to do.
const lastWait = 2 * time.Second

// Sight is what the nodes of an old vault have shown.
type Sight struct {
	Evictions []holders.End
	Silent    []string // the operators that have a node without an answer
	Answers   int      // of nodes

	DataGoneAfter int  // so many more losses
	Before        int  // the most that this number has been since the move
	Complete      bool // no fewer nodes have answered than at any look before
}

// IsWorse reports whether the vault has lost margin since the move.
func (s Sight) IsWorse() bool { return s.DataGoneAfter < s.Before }

// best is the most that the looks at an old vault have found. The move takes the first look.
type best struct {
	Answers       int `json:"answers"`
	DataGoneAfter int `json:"data_gone_after"`
}

func bestFile(h local.Home, old ident.CID) string {
	return filepath.Join(NoteDir(h), old.Hex()+".margin")
}

// loadBest returns zero for a file that is missing or damaged. The next look then takes its place.
func loadBest(h local.Home, old ident.CID) (b best) {
	const limit = 1 << 10
	text, err := local.ReadLimited(bestFile(h, old), limit)
	if err != nil || json.Unmarshal(text, &b) != nil {
		return best{}
	}
	return b
}

func (b best) save(h local.Home, old ident.CID) error {
	text, _ := json.Marshal(b) // it has only numbers
	if err := linkguard.MkdirAll(NoteDir(h), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteOwned(bestFile(h, old), text, 0o600)
}

// said is one node's answer. Only a member knows a margin.
type said struct {
	eviction eviction.Answer
	margin   margin.Report
}

// Look asks the nodes of an old vault for their notices and their margin. It does not wait for as many nodes as were
// always silent, and for the others only briefly once busy has ended. The sight is valid also with an error.
func Look(ctx, busy context.Context, old *replica.Replica) (Sight, error) {
	reading, cancel := endingAfter(ctx, busy)
	held, unread := segments.Custody(reading, old)
	cancel()
	if unread != nil {
		held = custody.New()
	}
	before := loadBest(old.Home, old.Vault())
	asking, cancel := endingAfter(ctx, busy)
	defer cancel()
	answers := ask(asking, old, nodesOf(old.Charter(), held), before)
	s, hasReports := sightOf(old.Council(), margin.Vault{Charter: old.Charter(), Custody: held}, answers)
	s.Before, s.Complete = before.DataGoneAfter, s.Answers >= max(before.Answers, 1)
	after := best{max(before.Answers, s.Answers), max(before.DataGoneAfter, s.DataGoneAfter)}
	isSure := unread == nil && hasReports // either source alone may overrate the margin
	if !isSure || after == before {
		return s, unread
	}
	return s, after.save(old.Home, old.Vault())
}

// endingAfter returns a context that outlasts busy. The caller's own questions show how slow the line is, so the wait grows
// with the time that those have taken. Unlike them, a look must first connect.
func endingAfter(ctx, busy context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	began := time.Now()
	stop := context.AfterFunc(busy, func() { time.AfterFunc(max(lastWait, 2*time.Since(began)), cancel) })
	return ctx, func() {
		stop()
		cancel()
	}
}

// nodesOf lists the members, and the other nodes that hold shards.
func nodesOf(ch ledger.Charter, m *custody.Map) []ledger.Member {
	nodes, held := slices.Clone(ch.Members), m.Held()
	for i, h := range m.Holders() {
		if _, isMember := ch.MemberByNode(h.Node); !isMember && held[i].Shards > 0 {
			name := holders.NameIn(ch, ledger.NodeCertificate{Operator: h.Operator, Name: h.Operator.Short()})
			nodes = append(nodes, ledger.Member{Operator: h.Operator, Node: h.Node, Name: name})
		}
	}
	return nodes
}

func ask(ctx context.Context, old *replica.Replica, nodes []ledger.Member, before best) []poll.Answer[said] {
	var joining sync.WaitGroup
	defer joining.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	joining.Go(func() { _ = old.Host.Start(ctx) }) // it finds nodes whose addresses have changed; the answers decide
	wait := poll.Wait{Enough: before.Answers, Grace: poll.AskGrace, Limit: poll.AskLimit}
	if before.Answers == 0 {
		wait.Enough, wait.Grace = (len(nodes)+1)/2, lastWait
	}
	return poll.Gather(ctx, nodes, wait, func(ctx context.Context, m ledger.Member) (s said, err error) {
		s.eviction, err = old.LedgerClient.Member(m.Node, ident.Signed{}).Eviction(ctx, old.Vault())
		if err == nil {
			s.margin, _ = marginrpc.AskOne(ctx, rpc.Over[p2p.Stream](old.Host), m.Node, old.Vault()) // the report then has no level
		}
		return s, err
	})
}

// sightOf takes the lower of two margins: this machine sees at once who is silent, and the members know of lost shards.
func sightOf(c poll.Council, v margin.Vault, answers []poll.Answer[said]) (s Sight, hasReports bool) {
	var notices []holders.EvictionAnswer
	var reports []margin.Report
	var lost margin.Losses
	for _, a := range answers {
		notices = append(notices, holders.EvictionAnswer{Member: a.Member, Value: a.Value.eviction, Err: a.Err})
		if a.Err != nil {
			lost.Down, s.Silent = append(lost.Down, a.Member.Node), append(s.Silent, a.Member.Name)
		} else if a.Value.margin.Level != "" {
			reports = append(reports, a.Value.margin)
		}
	}
	slices.Sort(s.Silent)
	s.Silent, s.Answers = slices.Compact(s.Silent), poll.Succeeded(answers)
	s.Evictions, s.DataGoneAfter = holders.EvictionEnds(c, notices), v.After(lost).DataGoneAfter
	if len(reports) > 0 {
		s.DataGoneAfter = min(s.DataGoneAfter, marginrpc.Median(reports).DataGoneAfter)
	}
	return s, len(reports) > 0
}
