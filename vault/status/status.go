package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p"
	"holdfast/p2p/mailrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/placement/holdings"
	"holdfast/placement/relays"
	"holdfast/placement/sites"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/holders"
	"holdfast/vault/replica"
	"holdfast/vault/segments"
)

// Inspector asks holders and members whether a vault's data is safe.
type Inspector struct {
	*replica.Replica
	catalog  *catalog.Catalog
	holders  *holders.Selector
	requests *requests.Desk
}

// New returns the Inspector of an open vault.
func New(rep *replica.Replica, c *catalog.Catalog, h *holders.Selector, r *requests.Desk) *Inspector {
	return &Inspector{Replica: rep, catalog: c, holders: h, requests: r}
}

// Status says whether every byte is safe, and what could still be lost. It is what the
// holders have shown when they were asked, held against the ledger; what members' audits
// have found says how long ago all of it was proved.
type Status struct {
	Report     custody.Report // of what has been shown; of its margins all is taken off that a doubted holder has
	Doubtful   int            // segments of which k shards are left only if doubted holders have what they list
	Withstands int            // operators that may fail besides, whichever they are, while all data stays in reach; -1: not now
	Nodes      int            // nodes that may be, the same way
	Alone      []Alone        // what the loss of one party alone would do besides: node, operator, zone
	Reach      Reach          // what relays mean for these
	Places     *Places        // the same in disks and machines; nil unless a person's own store has shards
	OnlyHere   OnlyHere       // what this machine would take along; no verdict depends on it
	Sites      sites.Report   // what the loss of each zone would do; no verdict depends on it
	OwnPart    bool           // the verdict leaves out what this device's rights hide
	Effective  custody.Effective
	Law        []string // who holds more of a segment than may be lost, a line each: the first ones
	LawCount   int      // of all such segments and parties
	Holders    []HolderStatus
	Unplaced   int64          // shards that nobody was ever given
	Repairing  int64          // shards that most members know to be missing, or with somebody who is gone
	Asked      time.Time      // when the holders were
	Read       time.Time      // a check has read every shard that counts since then; else zero
	Members    int            // whose audits were heard
	Believable int            // that have to speak of a holder before its State, Proof and Why are said
	Voters     replica.Voters // who can vote for the next backup
	Room       holders.Room   // where it could be placed
	Capacity   Capacity       // how much could be
	Frozen     int            // members that vote for none until a change of the charter is completed
	Limited    bool           // members had no room in their ledgers for this device's last backup

	Gone     int  // lost segments that stay lost if every absent holder comes back
	Depleted bool // holders have lost so much that the margin stays unsafe then

	Rescue       holdings.Rescue // what off-site copies can do about the segments that are Gone; see CountCopies
	CopiesUnseen bool            // another machine may keep a copy that this one does not know; likewise

	Deleted []requests.Deletion // where there were snapshots and every one was deleted: what can be brought back longest is first

	Guardians    []requests.Confirmed // see requests.Confirmations
	GuardiansErr error                // why no member says what they confirm
	Told         requests.Told        // who would hear of a request by mail; no verdict depends on it

	Buckets *bucketview.State // nil if the vault has none

	held    *holdings.Holdings // all that is said of disks, repair and copies follows from it
	repair  holdings.Repair
	names   map[ident.PublicKey]string // of the operators that repair waits for
	logs    bucketview.Margin          // of the buckets' open logs
	up      []p2p.Node
	spaces  spaceReports
	relayed relays.Map
	store   ownStore
	gone    map[ident.PublicKey]bool // nodes whose loss is imagined
	charter ledger.Charter
	servers servers

	returning content.Returning // of which a missing shard proves no loss yet

	irreplaceable bool // see Step
}

// AcceptsBackups reports whether enough members vote for the next backup, and enough holders
// have room for it.
func (st Status) AcceptsBackups() bool { return st.Voters.Accept() && st.Room.Enough() && !st.Limited }

// Alone is the party of its kind whose loss would do most harm.
type Alone struct {
	Kind   custody.Domain
	Name   string
	Margin int  // shards left of the segment that it harms most, minus k
	Relay  bool // some of these shards would only be out of reach, behind its relay
}

// HolderStatus is one node that must have shards of the vault.
type HolderStatus struct {
	Node     ident.PublicKey
	Operator ident.PublicKey
	Name     string // of its operator
	Zone     string
	Shards   int64
	Missing  int64 // of these, that it has not shown now
	Asked    int   // groups of bytes that it was asked for, now
	Proved   int   // and has sent
	Lied     int   // and has sent wrong
	Unshown  int   // groups that it has not sent, of shards that its signed list has
	Skipped  int   // groups that it was too busy for
	Partial  bool  // one of its volumes is away
	Scant    bool  // it answers, and has shown so little, now or to members, that all of it counts as missing
	Doubted  bool  // it has not shown some of what it lists, now or to members: the margin does without it
	Err      error // why it has not answered; nil if it has

	State ledger.HolderState // by the members' audits; empty if too few speak of it
	Proof time.Time          // it has held everything since before then, by the same; zero for never
	Why   string             // what keeps its standing from being the best
	Known int64              // shards that it lacks, by the same

	holder int              // its number in the map
	lacks  *[]custody.Shard // see lacking; a pointer keeps the type comparable
	failed bool             // members have found that it has failed as a whole

	lacksVolume bool // it has its main volume, and another one is away
}

// Whole reports whether every shard of every segment is where it must be. Whether the vault
// is safe is for the Verdict of its Findings to say.
func (st Status) Whole() bool { return st.Report.Live == st.Report.Shards }

// lacking returns the shards that a holder lacks by its own answers. Being busy or scant adds none.
func (h HolderStatus) lacking() []custody.Shard {
	if h.lacks == nil {
		return nil
	}
	return *h.lacks
}

// silent reports whether a holder has not answered, other than by being busy.
func (h HolderStatus) silent() bool { return h.Err != nil && !errors.Is(h.Err, shardrpc.ErrBusy) }

// InTrash reports whether every snapshot was deleted, and some can, or may, still be brought
// back.
func (st Status) InTrash() bool {
	return len(st.Deleted) > 0 && (st.Deleted[0].Unknown || st.Asked.Before(st.Deleted[0].Until))
}

// allDeleted reports whether every snapshot was deleted. Where none can be brought back and too
// few members answer to say so, there may be newer ones.
func (st Status) allDeleted(standing poll.Standing) bool {
	return st.InTrash() || len(st.Deleted) > 0 && standing.Freshness != ledger.FreshUnknown
}

// Lied counts the groups of bytes that holders have sent wrong.
func (st Status) Lied() (n int) {
	for _, h := range st.Holders {
		n += h.Lied
	}
	return n
}

// Oldest is the time since when everything is proved by the members' audits; false if a
// holder was never audited to the end, or fails to prove something today.
func (st Status) Oldest() (time.Time, bool) {
	var oldest time.Time
	for _, h := range st.Holders {
		if h.Proof.IsZero() || h.Scant || h.Doubted {
			return time.Time{}, false
		}
		if oldest.IsZero() || h.Proof.Before(oldest) {
			oldest = h.Proof
		}
	}
	return oldest, !oldest.IsZero()
}

// maxLawLines bounds the list of a Status.
const maxLawLines = 16

// StatusSamples and AuditSamples are how many groups of bytes a status and an audit ask
// of each holder. One that has lost a hundredth of what it holds, and says that it has
// it, is found by 459 with a chance of 99 in 100: 1 - 0.99^459.
const (
	StatusSamples = 16
	AuditSamples  = 459
)

// Status asks all holders now, each for so many groups of bytes. Sync has to be called
// before. What cannot be asked counts as lost: nothing is said from memory. It fails on a device
// whose grant has ended: holders refuse it, which says nothing about their shards.
func (insp *Inspector) Status(ctx context.Context, samples int) (Status, error) {
	return insp.StatusWith(ctx, samples, nil)
}

// StatusWith is Status, and takes in what a check has just found, unless that is nil.
func (insp *Inspector) StatusWith(ctx context.Context, samples int, r *Reading) (Status, error) {
	return insp.statusBy(ctx, insp.rollCall(samples), r)
}

// StatusOfFiles is Status, and also has each holder look for the file of every shard.
func (insp *Inspector) StatusOfFiles(ctx context.Context, samples int) (Status, error) {
	call := insp.rollCall(samples)
	call.everyFile = true
	return insp.statusBy(ctx, call, nil)
}

func (insp *Inspector) statusBy(ctx context.Context, call rollCall, r *Reading) (Status, error) {
	if err := insp.CheckGrant(); err != nil {
		return Status{}, fmt.Errorf("status: %w", err)
	}
	m, err := segments.Custody(ctx, insp.Replica)
	if err != nil {
		return Status{}, fmt.Errorf("status: %w", err)
	}
	var confirmed []requests.Confirmed
	var guardiansErr error
	var told requests.Told
	charter := insp.Charter()
	var group sync.WaitGroup
	group.Go(func() { confirmed, guardiansErr = insp.requests.Confirmations(ctx) })
	group.Go(func() { told = requests.WhoIsTold(ctx, charter, mailrpc.Over(insp.Host)) })
	st, err := insp.askHolders(ctx, m, call)
	group.Wait()
	st.Guardians, st.GuardiansErr, st.Told = confirmed, guardiansErr, told
	if err != nil {
		return st, fmt.Errorf("status: %w", err)
	}
	if r != nil {
		insp.weighReading(&st, m, r)
	} else {
		insp.weigh(&st)
	}
	st.Capacity = insp.measureCapacity(&st, m)
	st.weighProven()
	insp.weighRepair(&st)
	st.weighLogs(nil)
	st.Sites = st.weighSites()
	st.OnlyHere.Nodes = insp.Host.AllHere(st.nodesBesideStore())
	insp.describeRelays(&st, func(p2p.Node) bool { return false })
	return st, nil
}

// askHolders asks all holders, and the members for their audits. The status has yet to be weighed.
func (insp *Inspector) askHolders(ctx context.Context, m *custody.Map, call rollCall) (Status, error) {
	st := Status{Asked: insp.Options.Now(), charter: insp.Charter(), Believable: insp.holders.MinAuditors(), Limited: insp.Limited()}
	st.returning = call.returning
	insp.countVoters(&st, nil)
	st.Buckets = bucketview.Inspect(ctx, insp.Replica)
	audits := make(chan []ledger.AuditReport, 1)
	go func() { audits <- insp.holders.AskAudits(ctx) }()
	var search sync.WaitGroup
	search.Go(func() { st.up, st.spaces = insp.withinQuotas(ctx, insp.holders.NodesUp(ctx)) })
	rolls, err := call.call(ctx, m)
	reports := <-audits
	search.Wait()
	st.Room = insp.holders.Room(st.up, nil)
	if err == nil {
		err = insp.readSamples(ctx, rolls, reports)
	}
	if err != nil {
		return st, err
	}
	st.Members, st.relayed = len(reports), insp.surveyRelays(ctx, m)
	st.store = insp.findStore(m.Holders())
	if insp.AllDeleted() {
		st.Deleted = insp.requests.Deletions(ctx)
	}
	insp.takeRolls(&st, m, rolls, reports)
	insp.noteServers(&st, reports)
	return st, nil
}

// takeRolls lists the holders, and notes what they have not shown.
func (insp *Inspector) takeRolls(st *Status, m *custody.Map, rolls []roll, reports []ledger.AuditReport) {
	st.held = st.newHoldings(m)
	for _, r := range rolls {
		h := insp.holderStatus(m, r, reports)
		st.Holders = append(st.Holders, h)
		st.held.NoteHolder(h.holder, h.knowledge())
		st.noteLacking(h)
	}
	slices.SortFunc(st.Holders, func(a, b HolderStatus) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), a.Node.Compare(b.Node))
	})
}

// weigh says what is left, and what may be lost besides. What doubted holders
// have is not called lost, and no margin rests on it.
func (insp *Inspector) weigh(st *Status) {
	m := st.held.Custody()
	insp.weighLoss(st, m, st.held.Missing(holdings.Remembered))
	if r := &st.Report; r.LostCount > 0 {
		shown := m.Judge(st.held.Missing(holdings.Unknown))
		st.Doubtful = r.LostCount - shown.LostCount
		r.Lost, r.LostCount, r.LostBytes = shown.Lost, shown.LostCount, shown.LostBytes
	}
}

// holderStatus judges one holder's answer.
func (insp *Inspector) holderStatus(m *custody.Map, r roll, reports []ledger.AuditReport) HolderStatus {
	h := HolderStatus{
		Node: r.node, Operator: segments.OperatorOf(insp.Replica, r.node), Name: holders.NodeName(insp.Replica, r.node), Zone: m.Holders()[r.holder].Zone, Shards: r.shards,
		Asked: r.asked, Proved: r.proved, Lied: r.lied, Unshown: r.unshown, Skipped: r.skipped, Partial: r.partial, Err: r.err, holder: r.holder,
		failed: insp.hasFailed(reports, r.node), lacksVolume: r.lacksVolume,
	}
	h.Scant = r.err == nil && (r.scant() || h.failed)
	judged, ok := holders.Audited(reports, r.node, insp.holders.MinAuditors())
	if h.Known = judged.Missing; ok {
		h.State, h.Why = judged.State, judged.Why
		if judged.Proof > 0 {
			h.Proof = ledger.Time(judged.Proof)
		}
	}
	missing := distinct(r.missing)
	h.lacks = &missing
	if r.err != nil || h.Scant {
		h.Missing = r.shards
		return h
	}
	h.Doubted = r.doubted(h.Known)
	h.Missing = int64(len(missing))
	return h
}

func distinct(shards []custody.Shard) []custody.Shard {
	seen := map[custody.Shard]bool{}
	return slices.DeleteFunc(slices.Clone(shards), func(sh custody.Shard) bool {
		again := seen[sh]
		seen[sh] = true
		return again
	})
}

// weighLoss says what is left after a loss, and what may be lost besides.
func (insp *Inspector) weighLoss(st *Status, m *custody.Map, loss *custody.Loss) {
	var group sync.WaitGroup
	group.Go(func() { st.Report, st.Nodes = m.Judge(loss), m.WithstandsNodes(loss) })
	group.Go(func() { st.Effective, st.Alone = m.Effective(), insp.alone(m, loss) })
	law, count := m.Law(insp.zonesKnown(m), maxLawLines)
	st.Withstands = st.held.Operators()
	group.Wait()
	insp.weighRelays(st, m, loss)
	st.Places = st.weighPlaces()
	held := int64(0)
	for _, h := range st.Holders {
		held += h.Shards
		if h.State == ledger.HolderGone {
			h.Known = h.Shards
		}
		st.Repairing += h.Known
	}
	st.Unplaced = st.Report.Shards - held
	st.LawCount = count
	for _, v := range law {
		st.Law = append(st.Law, insp.violation(m, v))
	}
}

// alone names the parties whose loss alone would do most harm besides a loss.
func (insp *Inspector) alone(m *custody.Map, loss *custody.Loss) (out []Alone) {
	all := m.Alone(loss)
	for _, kind := range []custody.Domain{custody.Node, custody.Operator, custody.Zone} {
		a := all[kind]
		if a.Holder == custody.Nowhere {
			continue
		}
		out = append(out, Alone{Kind: kind, Name: insp.partyName(kind, m.Holders()[a.Holder]), Margin: a.Margin})
	}
	return out
}

// partyName is what people call a party of a kind that a holder belongs to.
func (insp *Inspector) partyName(kind custody.Domain, h custody.Holder) string {
	switch kind {
	case custody.Operator:
		return holders.OperatorName(insp.Replica, h.Operator)
	case custody.Zone:
		return h.ZoneName()
	}
	return h.Node.Short()
}

// zonesKnown counts the zones in which the vault's members and holders are.
func (insp *Inspector) zonesKnown(m *custody.Map) int {
	zones := map[string]bool{}
	for _, h := range m.Holders() {
		zones[ledger.ZoneOf(h.Operator, h.Zone)] = true
	}
	for _, member := range insp.Charter().Members {
		zones[ledger.ZoneOf(member.Operator, member.Zone)] = true
	}
	delete(zones, "")
	return len(zones)
}

// violation says in a line who holds too much of a segment.
func (insp *Inspector) violation(m *custody.Map, v custody.Violation) string {
	who := insp.partyName(v.Domain, m.Holders()[v.Holder])
	return fmt.Sprintf("%s %s holds %d shards of segment %.8s, which can lose only %d", v.Domain, who, v.Shards, v.Segment.Hex(), v.Most)
}
