package vault

import (
	"context"
	"time"

	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/content"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/devices"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/receipt"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// Session is one open vault: this machine's replica of the ledger, and the layers that work on it.
// It is used by one goroutine at a time, except where a method says otherwise.
type Session struct {
	Replica   *replica.Replica
	Inspector *status.Inspector

	Content  *content.Fetcher
	Catalog  *catalog.Catalog
	Holders  *holders.Selector
	Requests *requests.Desk
	Charters *charters.Changer
	Registry *devices.Registry
	News     *news.Feed
	Forget   *forget.Planner
	Receipts *receipt.Issuer
}

// Open opens the vault that this machine calls name. No member is asked before Sync or Begin.
func Open(ctx context.Context, h local.Home, name string, o local.Options) (*Session, error) {
	rep, err := replica.Open(ctx, h, name, o)
	if err != nil {
		return nil, err
	}
	return newSession(rep), nil
}

// Over returns a session on an open replica, such as that of a copy. Closing the session closes the replica.
func Over(rep *replica.Replica) *Session { return newSession(rep) }

func newSession(rep *replica.Replica) *Session {
	s := &Session{Replica: rep, Content: content.New(rep), Holders: holders.New(rep), Requests: requests.New(rep)}
	s.Catalog = catalog.New(rep, s.Content)
	s.Charters = charters.New(rep, s.Requests)
	s.Registry = devices.New(rep, s.Holders, s.Requests, s.Charters)
	s.News = news.New(rep)
	s.Forget = forget.New(rep, s.Catalog, s.Requests)
	s.Receipts = receipt.New(rep)
	s.Inspector = status.New(rep, s.Catalog, s.Holders, s.Requests)
	s.Holders.NeedsAll = func() bool { return s.Inspector.Rule().NeedsAll(s.Replica.Charter().Coded()) }
	return s
}

// Close ends the session. What was acknowledged stays.
func (s *Session) Close() error {
	s.Holders.Stop()
	s.Content.TellUnread()
	return s.Replica.Close()
}

// Hanging names the operators whose nodes were asked for bytes and send nothing. It may be called at any time.
func (s *Session) Hanging() []string { return s.Content.Hanging() }

// Away returns for how long no node has answered a run that waits for the network, and 0
// while it does not wait. It may be called at any time.
func (s *Session) Away() time.Duration { return s.Replica.Line.Away() }

// Received returns how many bytes have come from nodes. It may be called at any time.
func (s *Session) Received() int64 {
	if s.Replica.Copy != nil {
		return 0
	}
	return s.Replica.Host.Received()
}
