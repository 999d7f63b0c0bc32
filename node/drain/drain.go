package drain

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/members"
	"holdfast/node/policy"
	"holdfast/node/release"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/ledgerrpc"
)

// Drainer follows how a node that drains is emptied. It moves nothing itself: the vaults'
// stewards do that, because the node announces that it drains. It ends with a receipt:
// signed words of a quorum of each vault's members that nothing is left here.
type Drainer struct {
	DrainerConfig
	loop    *bg.Loop
	started time.Time

	intent policy.Intent // that this look follows; of the loop alone

	again   time.Time // not asked before; likewise
	doubted time.Time // when this drain first found unconfirmed shards; likewise
	marked  bool      // the receipt on disk, if any, says that the drain has resumed; likewise

	replaced map[ident.CID]time.Time // when this drain first found the node among a vault's former members; likewise

	mu       sync.Mutex
	progress *Status // nil while the node does not drain
}

// DrainerConfig holds the dependencies of a Drainer.
type DrainerConfig struct {
	Dir           string
	Keys          identity.Keyring
	Volume        *volume.Volume
	Charters      *members.Charters
	At            func(node ident.PublicKey) ledgerrpc.Counter
	Members       func(node ident.PublicKey) release.Placer
	Holder        func(chain ledger.Chain, node ident.PublicKey) Holder
	Greet         func(ctx context.Context, node ident.PublicKey) (p2p.Node, error)
	Relaying      Relaying
	Handed        Handed
	Due           func(ctx context.Context, vault ident.CID) ([]followrpc.DueStep, error)
	Intent        func() policy.Intent
	Changes       *bg.Changes         // of the intent; with nil the loop never rests
	RefuseCommits func(receipts bool) // whether commits get receipts no more
	Witnesses     members.Witnesses
	Doubt         func() error // of this machine's clock
	Now           func() time.Time
	Log           *slog.Logger
}

// drainEvery is how often it is looked how much is left; where members are slow to say
// so, looking takes one part in so many of the time at most.
const (
	drainEvery = 2 * time.Second
	drainShare = 3
)

// doneEvery is how often a drain that is done asks the members again.
const doneEvery = 10 * time.Second

// Status is how far a node is that gives away what it holds.
type Status struct {
	Since   time.Time     `json:"since"`             // when the drain began
	Of      int64         `json:"of"`                // shards that were here when this run of the node began to count
	Shards  int64         `json:"shards"`            // that still count as held here
	Bytes   int64         `json:"bytes"`             // the size of the shards that are left
	Vaults  []VaultStatus `json:"vaults"`            // how far each is
	Voting  int           `json:"voting"`            // vaults in which the node still votes: that does not move
	Waits   string        `json:"waits,omitempty"`   // nothing is left, but something may still come
	Done    bool          `json:"done"`              // no vault needs the node any more
	Receipt string        `json:"receipt,omitempty"` // file
	Without []string      `json:"without,omitempty"` // vaults that the operator has left out: nothing else here speaks of them

	// Unconfirmed counts the shards here that members count no more, but that no other holder
	// confirms. Done waits for them without limit, Receipt for an hour.
	Unconfirmed int64 `json:"unconfirmed,omitempty"`

	VotesIn []string `json:"votes_in,omitempty"` // the IDs of the vaults in which it still votes
	CutsOff []string `json:"cuts_off,omitempty"` // once it is done: operators of nodes that would have no relay without this one

	Following   []string `json:"following,omitempty"`    // the vaults that follow their operators
	NoSuccessor []string `json:"no_successor,omitempty"` // those of them whose members can neither drop this node's vote nor pass it on

	Held []HeldVote `json:"held,omitempty"` // those of them in which something holds that step back

	handsOver bool // see handover.go
}

// VaultStatus is one vault of which something is, or was, here.
type VaultStatus struct {
	Vault  string `json:"vault"`
	Shards int64  `json:"shards"`          // that are still here
	Bytes  int64  `json:"bytes"`           // their size
	Empty  bool   `json:"empty"`           // a quorum of the members has signed so
	Waits  string `json:"waits,omitempty"` // what the drain of this vault waits for

	Unconfirmed int64 `json:"unconfirmed,omitempty"` // this vault's part of the drain's unconfirmed shards
	Logs        int   `json:"logs,omitempty"`        // of buckets, that are neither in a commit nor handed to the members
	NoRoom      bool  `json:"no_room,omitempty"`     // the other admitted operators are too few to hold all shards

	id    ident.CID
	chain ledger.Chain
	words []ident.Signed
}

// NewDrainer returns a Drainer that is idle until Run is called.
func NewDrainer(config DrainerConfig) *Drainer {
	d := &Drainer{DrainerConfig: config, started: config.Now()}
	serves := func() bool { return d.Intent().Draining.IsZero() }
	d.loop = bg.NewLoop("follow the drain", drainEvery, d.runOnce, bg.RestsWhile(d.Changes, serves), bg.Log(d.Log))
	return d
}

// Run follows the drain until ctx ends.
func (d *Drainer) Run(ctx context.Context) error { return d.loop.Run(ctx) }

// Status is nil while the node does not drain, and until the loop has looked at this drain.
func (d *Drainer) Status() *Status {
	s := d.get()
	if !s.follows(d.Intent()) {
		return nil
	}
	return s.shown()
}

// Left reports whether the node can be switched off for good: no vault needs its shards or its votes,
// and no node needs it as a relay.
func (s *Status) Left() bool { return s.Done && s.Voting == 0 && len(s.CutsOff) == 0 }

// follows reports whether s, which may be nil, was found under the operator's word as it stands.
func (s *Status) follows(i policy.Intent) bool {
	return s != nil && s.Since.Equal(i.Draining) && slices.Equal(s.Without, i.Without)
}

func (d *Drainer) get() *Status {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.progress
}

func (d *Drainer) set(s *Status) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.progress = s
}

// runOnce looks once how much is left, and writes the receipt when it is nothing.
func (d *Drainer) runOnce(ctx context.Context) error {
	d.intent = d.Intent()
	since, before := d.intent.Draining, d.get()
	switch {
	case since.IsZero():
		d.RefuseCommits(false)
		d.set(nil)
		return nil
	case d.Volume.Paused() != nil, before.follows(d.intent) && d.Now().Before(d.again):
		return nil
	}
	if before == nil || !before.Since.Equal(since) {
		d.doubted, d.marked, d.replaced = time.Time{}, false, map[ident.CID]time.Time{}
	}
	began := d.Now()
	s, err := d.count(ctx, since, before)
	d.again = d.Now().Add(drainShare * d.Now().Sub(began))
	if err != nil {
		return err
	}
	// A drain stays done until members count shards here again, as after an undo. Their silence
	// changes nothing: a member may not answer an operator that was removed since.
	if before != nil && before.Done && before.Since.Equal(since) && s.Shards == 0 && !slices.ContainsFunc(s.Vaults, func(v VaultStatus) bool { return v.Logs > 0 }) {
		done := *before
		done.handsOver, done.Without, done.CutsOff = s.handsOver, s.Without, d.stranded(ctx, before)
		if s.Voting > done.Voting || !slices.ContainsFunc(s.Vaults, func(v VaultStatus) bool { return v.chain.IsZero() }) {
			done.Voting, done.VotesIn = s.Voting, s.VotesIn
			done.Following = s.Following
			done.NoSuccessor = s.NoSuccessor
			done.Held = s.Held
		}
		d.again = d.again.Add(doneEvery)
		d.set(&done)
		return nil
	}
	if s.empty() && d.settle(ctx, s) {
		if s, err = d.end(ctx, s); err != nil {
			return err
		}
	}
	s.CutsOff = d.stranded(ctx, s)
	d.set(s)
	if s.Shards > 0 && !d.marked {
		err = markResumed(d.receiptPath(since), s.Shards)
		d.marked = err == nil
	}
	return err
}

// end asks once more, now that nothing new can come, and writes the receipt.
func (d *Drainer) end(ctx context.Context, before *Status) (*Status, error) {
	if err := d.Volume.Use(ctx, func(p *volume.Stores) error { return completeBook(ctx, p) }); err != nil {
		d.RefuseCommits(false)
		d.again = d.Now().Add(settleEvery)
		before.Waits = fmt.Sprintf("cannot list the shards that are left: %v", err)
		return before, nil
	}
	s, err := d.count(ctx, before.Since, before)
	if err == nil && s.empty() {
		// The book may have gained shards of open commits.
		if !d.settle(ctx, s) {
			return s, nil
		}
		s, err = d.count(ctx, s.Since, s)
	}
	if err == nil && s.empty() && d.confirm(ctx, s) {
		s.Done = s.Unconfirmed == 0
		s.Receipt, err = d.finish(s)
	}
	if err != nil || s.Receipt == "" {
		d.RefuseCommits(false)
		return s, err
	}
	switch {
	case s.Done && len(s.Without) > 0:
		d.Log.Info("drain complete apart from the vaults that were left out: their shards may still be needed", "receipt", s.Receipt, "without", s.Without)
	case s.Done:
		d.Log.Info("drain complete: no needed shards are left on this node", "receipt", s.Receipt)
	}
	return s, nil
}

// completeBook enters what is on the volumes into the book, which says which vaults to ask: one that
// was replaced is empty. It fails while a volume is away or has no complete index, since that may hold
// another vault's shards.
func completeBook(ctx context.Context, p *volume.Stores) error {
	if err := allPresent(ctx, p); err != nil {
		return err
	}
	p.Survey(ctx) // an index may be an old copy
	if err := p.Compare(ctx); err != nil {
		return err
	}
	return allPresent(ctx, p)
}

func allPresent(ctx context.Context, p *volume.Stores) error {
	for _, s := range p.Shelf.States(ctx) {
		if s.Away != nil {
			return fmt.Errorf("volume %s is missing or paused; bring it back, or remove it with node volume remove", s.Name)
		}
	}
	return allIndexed(ctx, p)
}

// allIndexed fails while the shelf's lists may silently lack shards.
func allIndexed(ctx context.Context, p *volume.Stores) error {
	for _, s := range p.Shelf.States(ctx) {
		if s.Stale {
			return fmt.Errorf("the index of volume %s is being rebuilt; if that fails, the log names the files that cannot be read: remove them and restart the node", s.Name)
		}
	}
	return nil
}

// count asks how much is left of each vault.
func (d *Drainer) count(ctx context.Context, since time.Time, before *Status) (*Status, error) {
	s := &Status{Since: since, Without: d.intent.Without}
	vaults, err := d.vaults(ctx, before)
	if err != nil {
		return nil, err
	}
	d.askAll(ctx, vaults)
	for _, v := range vaults {
		s.Shards, s.Bytes = s.Shards+v.Shards, s.Bytes+v.Bytes
		if !v.chain.IsZero() { // a vault whose charter is not known here
			if _, votes := v.chain.Current().MemberByNode(d.Keys.Cert.Node); votes {
				s.Voting, s.VotesIn = s.Voting+1, append(s.VotesIn, v.Vault)
			}
			d.noteFollowing(ctx, s, v.chain)
			v.NoRoom = v.Shards > 0 && !roomWithout(v.chain, d.Keys.Cert.Operator)
		}
		s.Vaults = append(s.Vaults, v)
	}
	s.Of, s.handsOver = s.Shards, d.handsOver(s.Vaults)
	if before != nil {
		s.Of = max(s.Of, before.Of)
	}
	return s, nil
}

// empty reports whether nothing is left of any vault.
func (s *Status) empty() bool {
	return !slices.ContainsFunc(s.Vaults, func(v VaultStatus) bool { return !v.Empty })
}

// vaults are those of which something is here, and those that were emptied meanwhile, unless they are left out.
func (d *Drainer) vaults(ctx context.Context, before *Status) ([]VaultStatus, error) {
	all := map[ident.CID]bool{}
	if before != nil {
		for _, v := range before.Vaults {
			all[v.id] = true
		}
	}
	err := d.Volume.Use(ctx, func(p *volume.Stores) error {
		for vault := range p.Book.VaultUsage() {
			all[vault] = true
		}
		for _, vault := range p.Member.All() {
			all[vault] = true
		}
		return nil
	})
	maps.DeleteFunc(all, func(vault ident.CID, _ bool) bool { return d.intent.LeavesOut(vault) })
	var out []VaultStatus
	for _, vault := range slices.SortedFunc(maps.Keys(all), ident.CID.Compare) {
		out = append(out, VaultStatus{Vault: vault.String(), id: vault})
	}
	return out, err
}

// ask has the members of a vault say what is left. Where this node's own ledger counts
// shards here, that is answer enough.
func (d *Drainer) ask(ctx context.Context, v *VaultStatus) (err error) {
	if v.chain, err = d.Charters.Newest(ctx, v.id); err != nil {
		v.chain, _ = d.Charters.Remembered(ctx, v.id)
		if v.chain.IsZero() || errors.Is(err, members.ErrOldCharter) {
			return err
		}
	}
	if err := d.own(ctx, v); err != nil || v.Shards > 0 {
		return err
	}
	charter := v.chain.Current()
	words, signed, err := askHeld(ctx, d.At, charter, d.Keys.Cert.Node)
	if err != nil {
		return err
	}
	v.words = signed
	for _, w := range words {
		v.Shards, v.Bytes = max(v.Shards, w.Shards), max(v.Bytes, w.Bytes)
	}
	if v.Empty = ledger.Emptied(charter, words); !v.Empty {
		v.Waits = d.awaitedMembers(charter, words)
		return nil
	}
	v.Shards, v.Bytes = 0, 0
	return nil
}

// own counts what this node's own ledger places here, if it is a member. A former member's ledger
// misses later releases.
func (d *Drainer) own(ctx context.Context, v *VaultStatus) error {
	return d.Volume.Use(ctx, func(p *volume.Stores) error {
		if _, member := v.chain.Current().MemberByNode(d.Keys.Cert.Node); !member || !slices.Contains(p.Member.All(), v.id) {
			return nil
		}
		m, err := p.Member.Custody(v.id)
		if err != nil {
			return err
		}
		held := m.Held()
		for _, number := range m.Of(d.Keys.Cert.Node) {
			v.Shards += held[number].Shards
			v.Bytes += held[number].Bytes
		}
		return nil
	})
}

// finish writes the receipt, and returns its file.
func (d *Drainer) finish(s *Status) (string, error) {
	cert, err := wire.Encode(d.Keys.Signed)
	if err != nil {
		return "", err
	}
	r := Receipt{
		V: 1, Node: d.Keys.Cert.Node.String(), Operator: d.Keys.Cert.Operator.String(), Network: d.Keys.Cert.Network, Certificate: cert,
		Since: s.Since, Time: d.Now().UTC(), Unconfirmed: s.Unconfirmed, Without: s.Without,
	}
	for _, v := range s.Vaults {
		one, err := drained(v)
		if err != nil {
			return "", err
		}
		r.Vaults = append(r.Vaults, one)
	}
	path := d.receiptPath(s.Since)
	d.marked = false
	return path, r.write(path)
}

func (d *Drainer) receiptPath(since time.Time) string {
	return filepath.Join(d.Dir, receiptsName, fmt.Sprintf("drain-%s.json", since.UTC().Format("20060102T150405Z")))
}
