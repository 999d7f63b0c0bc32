package replica

// This file holds what one session of a program may hand to its next one: only what is costly to make again, and
// decides nothing. Each session still reads the profile, takes the lock and the index, and asks the members.

import (
	"context"
	"sync"

	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// Series opens one vault again and again. Between two sessions it holds no lock and no file. It is safe for
// concurrent use, and its zero value is ready.
type Series struct {
	mu   sync.Mutex
	last handover // zero while a session has taken it
}

// handover is what a closed session leaves. Only one session takes it. The zero value has nothing.
type handover struct {
	profile local.Profile
	charter ident.CID
	history *history.History
	host    *p2p.Host
	shards  *shardrpc.Client
	ledger  *ledgerrpc.Client
}

// Open is the function Open, but reuses the idle streams, the expanded keys and the verified history of the last session.
func (s *Series) Open(ctx context.Context, h local.Home, name string, o local.Options) (*Replica, error) {
	last := s.swap(handover{})
	rep, err := open(ctx, h, name, o, last)
	if err != nil {
		last.closeClients()
		return nil, err
	}
	rep.series = s
	return rep, nil
}

// Close ends the idle streams. All sessions must be closed.
func (s *Series) Close() { s.swap(handover{}).closeClients() }

func (s *Series) swap(next handover) (last handover) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last, s.last = s.last, next
	return last
}

func (h handover) closeClients() {
	if h.shards != nil {
		h.shards.Close()
		h.ledger.Close()
	}
}

// takeClients gives the replica the last session's clients if they use its host, and otherwise new ones.
func (rep *Replica) takeClients(last handover) {
	if last.host == rep.Host {
		rep.ShardClient, rep.LedgerClient = last.shards, last.ledger
		return
	}
	last.closeClients()
	network := rpc.Over[p2p.Stream](rep.Host)
	rep.ShardClient = shardrpc.NewClient(network, shardrpc.Limits{Streams: shardStreams, Spare: spareStreams})
	if rep.Options.Rates == (p2p.Rates{}) { // only streams are limited
		rep.ShardClient.CallDirectly(rep.Options.Process, rep.Profile.Device)
	}
	rep.LedgerClient = ledgerrpc.NewClient(network, ledgerrpc.Limits{})
}

// takeHistory goes on with the last session's history, unless another process has seen other heads or another charter.
func (rep *Replica) takeHistory(last handover) {
	isSameView := last.charter == rep.charter.CID() && last.profile.Device.Public() == rep.Device()
	if !isSameView || !rep.rememberedHeads().areAll(last.history.Heads()) {
		rep.readHistory()
		return
	}
	rep.History = last.history
	rep.readLinks()
}

// handOn leaves a closed session to its series. One that has not heard a quorum leaves nothing.
func (rep *Replica) handOn() {
	next := handover{rep.Profile, rep.charter.CID(), rep.History, rep.Host, rep.ShardClient, rep.LedgerClient}
	if rep.series == nil || rep.heard == nil || rep.doubt != nil {
		next.closeClients()
		return
	}
	rep.History.Shed(rep.Releases.IsForgotten, rep.Releases.Segments) // as before a summary
	rep.series.swap(next).closeClients()
}
