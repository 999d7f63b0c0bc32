package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/vault/history"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/lookup"
	"holdfast/vault/poll"
	"holdfast/vault/releases"
)

// Replica is this machine's verified copy of a vault's ledger, with its connection to the members.
// Callers read the exported fields; Sync and Append keep them current. It is used by one goroutine
// at a time, except where a method says otherwise.
type Replica struct {
	Home    local.Home
	Profile local.Profile
	Options local.Options // Now follows the members' clocks

	Host         *p2p.Host
	Line         *Line
	LedgerClient *ledgerrpc.Client
	ShardClient  *shardrpc.Client
	Contacts     local.Contacts // where nodes were last reached

	History  *history.History
	Releases *releases.Set
	Index    *index.Index // replaced when it is damaged or an entry becomes void

	vault   ident.CID
	chain   ledger.Chain
	charter ledger.Charter // in force, as far as this machine knows
	heard   []poll.Answer[ledger.Heads]
	clock   *clock
	joined  bool      // the host has started
	hunted  time.Time // when other nodes were last asked for newer charters

	paces, linkPaces paces // of bodies, and of links

	begun  map[ident.PublicKey]begunHeight // lanes in which an entry was given up
	proofs map[ident.CID][]ident.Signed    // acks that prove a lane's head final, where its attempt is above 0

	leaving      map[ident.CID]bool // segments that members called closing
	partial      map[ident.CID]bool // by entry: whether the snapshot is a checkpoint
	certificates certificates       // of holders

	unlock func()
	later  later
}

// Chain returns all charters that have been in force.
func (rep *Replica) Chain() ledger.Chain { return rep.chain }

// Heard returns the members' answers to the last Sync.
func (rep *Replica) Heard() []poll.Answer[ledger.Heads] { return rep.heard }

// CheckWords derives what only the owner's words can; it is how a verb that needs the
// owner proves that it has them.
func (rep *Replica) CheckWords(e seal.Entropy) error {
	if e.OwnerKey().Public() != rep.charter.Owner {
		return fmt.Errorf("%w: they are not those of this vault", lookup.ErrWrongWords)
	}
	return nil
}

// Council returns the members of the charter in force, asked as this device.
func (rep *Replica) Council() poll.Council {
	return poll.Council{InForce: rep.charter, Grants: rep.GrantOf, Now: rep.Options.Now, Member: func(m ledger.Member) poll.Seat { return rep.Member(m) }, Reads: rep.Options.Reads}
}

// CharterNamed returns one of the charters that have been in force.
func (rep *Replica) CharterNamed(id ident.CID) (ledger.Charter, bool) {
	return rep.chain.At(id)
}

// GrantOf returns what the owner's lane says about a device.
func (rep *Replica) GrantOf(device ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) {
	g, enrolled = rep.History.Grants[device]
	return g, enrolled, rep.History.Revoked[device]
}

// Member is one member's ledger as this device sees it.
func (rep *Replica) Member(m ledger.Member) *ledgerrpc.Member {
	return rep.LedgerClient.Member(m.Node, rep.Profile.Grant)
}

// ErrNoRight says that the device's grant does not cover what was asked.
var ErrNoRight = errors.New("this device has no right to do that")

// Open opens the vault that this machine calls name. It speaks to nobody yet but the
// bootstrap addresses; Sync does.
func Open(ctx context.Context, h local.Home, name string, o local.Options) (*Replica, error) {
	p, err := h.Load(name)
	if err != nil {
		return nil, err
	}
	var unlock func()
	if o.Adds {
		if unlock, err = h.Lock(ctx, name, o); err != nil {
			return nil, err
		}
	}
	rep, err := Connect(ctx, h, p, o)
	if err != nil {
		if unlock != nil {
			unlock()
		}
		return nil, fmt.Errorf("open vault %s: %w", name, err)
	}
	rep.unlock = unlock
	return rep, nil
}

// New returns an empty replica of the vault that a chain of charters describes. It has no network
// and no index; Connect adds both.
func New(h local.Home, p local.Profile, chain ledger.Chain, o local.Options) *Replica {
	rep := &Replica{
		Home: h, Profile: p, Options: o.WithDefaults(), chain: chain, charter: chain.Current(), vault: chain.ID(),
		begun: map[ident.PublicKey]begunHeight{}, proofs: map[ident.CID][]ident.Signed{},
	}
	rep.clock = newClock(rep.Options.Now)
	rep.Options.Now = rep.clock.now
	rep.History, rep.Releases = history.New(h.CacheDir(rep.vault)), releases.New(h.CacheDir(rep.vault))
	return rep
}

// Connect makes the host and the clients, and reads the cache.
func Connect(ctx context.Context, h local.Home, p local.Profile, o local.Options) (*Replica, error) {
	first, err := p.FirstCharter()
	if err != nil {
		return nil, err
	}
	chain, err := readChain(h.CacheDir(first.ID()), p.Charter)
	if err != nil {
		return nil, err
	}
	rep := New(h, p, chain, o)
	h.SweepPending(rep.Options)
	rep.Contacts = local.ReadContacts(h.ContactsPath(rep.vault))
	rep.Host, err = p2p.New(ctx, p2p.Config{
		Key: p.Device, Network: rep.charter.Network, Bootstrap: append(o.Bootstrap, p.Bootstrap...), Reached: rep.Contacts.Addrs(),
		Now: rep.clock.own, Log: rep.Options.Log, Rates: o.Rates,
	})
	if err != nil {
		return nil, err
	}
	rep.Line = &Line{host: rep.Host}
	network := rpc.Over[p2p.Stream](rep.Host)
	rep.ShardClient = shardrpc.NewClient(network, shardrpc.Limits{})
	rep.LedgerClient = ledgerrpc.NewClient(network, ledgerrpc.Limits{})
	rep.Releases.Load(rep.CharterNamed)
	rep.Index = rep.openIndex()
	local.TagCache(h.CacheDir(rep.vault))
	rep.readHistory()
	rep.learnHolders()
	return rep, nil
}

// giveBack gives the local index back, which may take a while, and then the lane: a writer that
// waits for the lane needs both.
func (rep *Replica) giveBack() (err error) {
	if rep.Index != nil {
		if why := rep.Index.Spilled(); why != nil {
			rep.Warn("the local index could not be written, and will be read from the nodes again: %v", why)
		}
		err = rep.Index.Close()
	}
	if rep.unlock != nil {
		rep.unlock()
	}
	return err
}

// Vault returns the vault's ID; Name what this machine calls it; Charter its
// constitution, as it is in force; Created when the first one was made; Rights what this device
// may do.
func (rep *Replica) Vault() ident.CID        { return rep.vault }
func (rep *Replica) Name() string            { return rep.Profile.Name }
func (rep *Replica) Charter() ledger.Charter { return rep.charter }
func (rep *Replica) Created() time.Time      { return ledger.Time(rep.chain.First().Created) }
func (rep *Replica) Device() ident.PublicKey { return rep.Profile.Device.Public() }

// Rights returns what the device's own grant says.
func (rep *Replica) Rights() ledger.Rights {
	g, err := ledger.VerifyGrant(rep.Profile.Grant, rep.charter.Owner, rep.vault)
	if err != nil {
		return ""
	}
	return g.Rights
}

func (rep *Replica) credential() shardrpc.Credential {
	c := shardrpc.Shown(rep.chain.Charters())
	c.Grant = rep.Profile.Grant
	return c
}

// Warn passes a formatted warning to Options.Warn.
func (rep *Replica) Warn(format string, args ...any) {
	rep.Options.Warn(fmt.Sprintf(format, args...))
}

// Holder returns one node's shelf as this device sees it.
func (rep *Replica) Holder(node ident.PublicKey) shardrpc.Holder {
	return rep.ShardClient.Holder(node, rep.vault, rep.credential())
}

// CheckRead fails on a device that may only add.
func (rep *Replica) CheckRead() error {
	if len(rep.Profile.Identities) == 0 {
		return fmt.Errorf("%w: it may add and not read", ErrNoRight)
	}
	return rep.CheckGrant()
}

// Close writes the caches, gives back the writer's lock and leaves the network.
func (rep *Replica) Close() error {
	rep.Flush()
	if rep.History.Unwritten >= history.SummaryEvery {
		rep.writeSummary()
	}
	err := rep.giveBack()
	rep.ShardClient.Close()
	rep.LedgerClient.Close()
	return errors.Join(err, rep.Host.Close())
}

// VoteAs makes entries and freezes count under c, which is the charter in force with another
// electorate. A rescue uses it, and must restore the charter in force if it fails.
func (rep *Replica) VoteAs(c ledger.Charter) { rep.charter = c }

// ClaimLane makes the session the only one on this machine that writes to the vault.
func (rep *Replica) ClaimLane(ctx context.Context) error {
	if rep.unlock != nil {
		return nil
	}
	unlock, err := rep.Home.Lock(ctx, rep.Profile.Name, rep.Options)
	rep.unlock = unlock
	return err
}
