package mailer

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/ledger/member"
	"holdfast/p2p/mailrpc"
	"holdfast/p2p/network"
	"holdfast/placement/margin"
)

const (
	// Every is how often SendCodes and SendNotices are to be called. They cost little while nothing changes.
	Every = 2 * time.Second

	lettersAtOnce = 4
	lettersInPass = 16 // so that a slow server does not keep the next plan waiting
	day           = 24 * time.Hour
)

// Config is what a Mailer works with.
type Config struct {
	Dir      string // the node's folder
	Node     ident.PublicKey
	Operator string // its name
	// Ledgers calls f with the node's votes, or fails while the volume is away.
	Ledgers func(ctx context.Context, f func(*member.Store) error) error
	Source  func(peer ident.PublicKey) string // the subnet that a peer is connected from
	// Evictions returns the notices that stand for a vault. It may be nil.
	Evictions func(vault ident.CID) []Eviction
	// AskTold asks another member which guardians it would write to. It may be nil.
	AskTold func(ctx context.Context, node ident.PublicKey, vault ident.CID) (mailrpc.Offer, error)
	// Participants returns the list of a closed network, or nil. It may be nil itself.
	Participants func() *network.List
	// Margin returns what this node has found of a vault. Without it no letter is about a margin.
	Margin func(ctx context.Context, vault ident.CID) (margin.Report, error)
	Send   func(ctx context.Context, to string, l notify.Letter) error
	Now    func() time.Time
	Log    *slog.Logger
}

// Mailer is a member's side of mail/1, and sends what follows from it. It is safe for concurrent use;
// SendCodes and SendNotices each have one caller.
type Mailer struct {
	Config

	mu       sync.Mutex // never held while the ledgers or a mail server are asked
	accounts map[ident.PublicKey]*account
	shared   shared
	unsaved  map[ident.PublicKey]bool // the zero key stands for shared

	looks map[ident.CID]*look // of SendNotices alone
}

var _ mailrpc.Backend = (*Mailer)(nil)

// shared is what belongs to no single guardian.
type shared struct {
	Codes  map[string]*code `json:"codes"` // by address, in lower case
	Budget budget           `json:"budget"`
}

// Open reads what the node has stored. A file that cannot be read is logged and left out: its guardian
// then counts as untold, and gets a new code at her next command.
func Open(c Config) *Mailer {
	m := &Mailer{Config: c, accounts: map[ident.PublicKey]*account{}, unsaved: map[ident.PublicKey]bool{}}
	m.load()
	return m
}

// retry spaces out the attempts at one mail.
type retry struct {
	Failures int       `json:"failures,omitempty"`
	Failed   time.Time `json:"failed,omitzero"`
}

// ready waits a minute after the first failure, and twice as long after each other, up to about an hour.
func (r retry) ready(now time.Time) bool {
	return r.Failures == 0 || now.Sub(r.Failed).Abs() >= time.Minute<<min(r.Failures-1, 6)
}

func (r *retry) note(err error, now time.Time) {
	if *r = (retry{r.Failures + 1, now}); err == nil {
		*r = retry{}
	}
}
