package local

import (
	"log/slog"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p"
	"holdfast/p2p/network/addressbook"
	"holdfast/p2p/shardrpc"
)

// Options are what the program around a session decides.
type Options struct {
	Now       func() time.Time // time.Now if nil
	Log       *slog.Logger     // silent if nil
	Warn      func(string)     // told of what a person should know; may be nil
	Complete  remedy.Completer // of the commands that a warning names; may be nil
	Bootstrap []string         // more addresses than the profile has

	// CurrentOperator is the name or the fingerprint of an operator that a person vouches for. If a vault that follows
	// its operators has two chains of charters, that operator's counts. It is usually empty.
	CurrentOperator string

	// Terms chooses the wording of the warnings that name the parts of a network. It may be nil.
	Terms prose.Terms
	// Stored is told of each snapshot and each commit of the buckets that the session has made final. It may be nil.
	Stored func(vault ident.CID)

	// Book is the machine's address book. If it is nil, what has a Home uses the book there.
	Book p2p.Book

	// Adds makes Open wait for its turn to write: what is opened while another command
	// writes has to do without the local index.
	Adds  bool
	Wait  time.Duration // how long a writer waits for another one on this machine
	Waits func()        // told when it begins to; may be nil

	yields bool // see Home.Yielding

	// Reads says that nothing is done but to read what is stored: members that hang hold that up
	// for seconds only, however many they are.
	Reads bool
	// Grace is how long a node may show no sign of life, beyond the time that the others took, before the session
	// goes on without it where it is not needed. 0 waits for every node up to the limits of each request.
	Grace time.Duration
	// FreezeWait is how long a writer waits for a change of the vault's rules that is under way; 0 is the default.
	FreezeWait time.Duration
	// SendOnce says when backups have members build rows instead of sending them.
	SendOnce SendOnce
	// Serves says that the session answers other programs' reads, perhaps for days. It leaves the local
	// index to other commands and fills one of its own, and waits only briefly for a lost network.
	Serves bool
	// Recurs says of a session with Serves that it is short, and is opened again and again. Such sessions keep their
	// index for the next one, which then need not fetch every move of a shard again.
	Recurs bool
	// Unheard is told of bootstrap addresses that have not answered some seconds after a machine without a
	// profile began to look for a vault. It is called from another goroutine, and may be nil.
	Unheard func(addrs []string)

	Rates p2p.Rates // limits of what is sent and received
	// Shared, unless nil, lends the session its host. It serves one vault and device.
	Shared *p2p.Shared
	// Process, unless nil, lists the seats that run in this process. Without Rates, appends reach them directly.
	Process *shardrpc.Process
}

// DefaultWait is the usual Options.Wait. It is long enough for a short command, and short enough for a script
// that wants to know that a long one runs.
const DefaultWait = 30 * time.Second

// WithDefaults returns o with Now, Log and Warn set.
func (o Options) WithDefaults() Options {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Warn == nil {
		o.Warn = func(string) {}
	}
	return o
}

// WithBook returns options that have an address book: their own, or else that of this home.
func (h Home) WithBook(o Options) Options {
	if o.Book == nil {
		o.Book = addressbook.Book{Dir: h.Dir}
	}
	return o
}
