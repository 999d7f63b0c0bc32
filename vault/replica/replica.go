package replica

import (
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/driver"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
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
	Stragglers   *straggler.Watch // nil without Options.Grace
	LedgerClient *ledgerrpc.Client
	ShardClient  *shardrpc.Client
	Contacts     local.Contacts // which nodes were last reached
	Copy         Rows           // nil unless it reads a copy; Host and Line are nil then. See OfCopy

	History  *history.History
	Releases *releases.Set
	Index    *index.Index // replaced when it is damaged or an entry becomes void

	vault       ident.CID
	rules       sync.RWMutex // held to replace the next two, and by the methods that read them from other goroutines
	chain       ledger.Chain
	charter     ledger.Charter // in force, as far as this machine knows
	missed      ledger.Entry   // of a successor that was proved and did not arrive
	heard       []poll.Answer[ledger.Heads]
	doubt       error // see Doubt
	secondRound secondRound
	judges      bool // see SyncToJudge
	forbidding  int  // members that refused the grant at the last Pull
	clock       *clock
	joined      bool      // the host has started
	hunted      time.Time // when other nodes were last asked for newer charters

	paces, linkPaces paces // of bodies, and of links

	overdue map[ident.PublicKey]time.Duration // what members' links have taken in this Sync, beyond their worth

	offers driver.Memory // under the charter in force

	leaving map[ident.CID]bool // segments that members called closing
	signed  map[ident.CID]bool // see FindForeign; nil before

	toldForeign ident.CID // the last entry that FindForeign has warned of

	unlock      func()
	releaseHost func()  // of a shared host; nil for its own
	series      *Series // that it is handed on to; may be nil
	later       later
}

// Chain returns all charters that have been in force.
func (rep *Replica) Chain() ledger.Chain {
	rep.rules.RLock()
	defer rep.rules.RUnlock()
	return rep.chain
}

// Charter returns the charter in force.
func (rep *Replica) Charter() ledger.Charter {
	rep.rules.RLock()
	defer rep.rules.RUnlock()
	return rep.charter
}

// Heard returns the members' answers to the last Sync.
func (rep *Replica) Heard() []poll.Answer[ledger.Heads] { return rep.heard }

// Council returns the members of the charter in force, asked as this device.
func (rep *Replica) Council() poll.Council {
	return poll.Council{InForce: rep.charter, Chain: rep.Chain(), Grants: rep.History.GrantOf, Now: rep.vouchedNow, Member: func(m ledger.Member) poll.Seat { return rep.Member(m) }, Reads: rep.onlyReads(), Warn: rep.Options.Warn, Stragglers: rep.Stragglers}
}

// CharterNamed returns one of the charters that have been in force.
func (rep *Replica) CharterNamed(id ident.CID) (ledger.Charter, bool) {
	return rep.Chain().At(id)
}

// Member is one member's ledger as this device sees it.
func (rep *Replica) Member(m ledger.Member) *ledgerrpc.Member {
	return rep.LedgerClient.Member(m.Node, rep.Profile.Grant)
}

// Vault returns the vault's ID; Name what this machine calls it; Created when its first charter was made; Device this
// machine's lane.
func (rep *Replica) Vault() ident.CID        { return rep.vault }
func (rep *Replica) Name() string            { return rep.Profile.Name }
func (rep *Replica) Created() time.Time      { return ledger.Time(rep.chain.First().Created) }
func (rep *Replica) Device() ident.PublicKey { return rep.Profile.Device.Public() }

// Rights returns what the device's own grant says.
func (rep *Replica) Rights() ledger.Rights {
	g, err := ledger.VerifyGrant(rep.Profile.Grant, rep.Charter().Owner, rep.vault)
	if err != nil {
		return ""
	}
	return g.Rights
}

func (rep *Replica) credential() shardrpc.Credential {
	c := shardrpc.Shown(rep.Chain().Charters())
	c.Grant = rep.Profile.Grant
	return c
}

// Warn passes a formatted warning to Options.Warn.
func (rep *Replica) Warn(format string, args ...any) {
	rep.Options.Warn(rep.Options.Complete.Sprintf(format, args...))
}

// Holder returns one node's shelf as this device sees it.
func (rep *Replica) Holder(node ident.PublicKey) shardrpc.Holder {
	return rep.ShardClient.Holder(node, rep.vault, rep.credential())
}

// VoteAs makes entries and freezes count under c, which is the charter in force with another
// electorate. A rescue uses it, and must restore the charter in force if it fails.
func (rep *Replica) VoteAs(c ledger.Charter) { rep.charter = c }

// DeviceLanes returns the devices' lanes.
func (rep *Replica) DeviceLanes() []ident.PublicKey {
	var out []ident.PublicKey
	for lane := range rep.History.Lanes {
		if lane != rep.charter.Owner {
			out = append(out, lane)
		}
	}
	slices.SortFunc(out, ident.PublicKey.Compare)
	return out
}
