package memvault

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/tablestore"
	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/store/logs"
)

// ErrDown is the failure of a call to a node that is down, or by a client that has crashed.
var ErrDown = errors.New("no answer")

// Vault is a ledger with its nodes. The first n nodes are members. It is safe for concurrent use.
type Vault struct {
	Owner ident.PrivateKey
	Nodes []*Node

	mu       sync.Mutex
	terms    tablestore.Terms
	entries  []*Entry
	segments map[ident.CID]tablestore.Closed
	calls    map[string]int
	repaired map[ident.CID][][]byte
}

// Entry is a commit with what the ledger knows of it.
type Entry struct {
	tablestore.Commit
	tablestore.Draft
	Strict bool
}

// Segments returns all that the entry refers to.
func (e Entry) Segments() []ident.CID {
	all := slices.Clone(e.Needs)
	for _, c := range e.Closed {
		all = append(all, ident.SumDagCBOR(c.Descriptor))
	}
	return all
}

// Key returns the key of that number.
func Key(n byte) ident.PrivateKey { return ident.NewPrivateKey([ident.SeedSize]byte{n, 1}) }

// New returns a vault with so many nodes, each of its own operator.
func New(code erasure.Code, nodes int) *Vault {
	v := &Vault{Owner: Key(0), segments: map[ident.CID]tablestore.Closed{}, calls: map[string]int{}, repaired: map[ident.CID][][]byte{}}
	v.terms = tablestore.Terms{
		Vault: ident.SumDagCBOR([]byte("vault")), Owner: v.Owner.Public(), Code: code, Faults: (code.N - 1) / 3,
		Keys: seal.Keys{DedupData: [32]byte{1}, DedupTree: [32]byte{2}}, Retention: 30 * 24 * time.Hour, Strict: 365 * 24 * time.Hour,
	}
	v.Rotate()
	for i := range nodes {
		n := &Node{vault: v, Seat: tablestore.Seat{Node: Key(byte(100 + i)).Public(), Operator: Key(byte(200 + i)).Public()}}
		n.wipe()
		v.Nodes, v.terms.Admitted = append(v.Nodes, n), append(v.terms.Admitted, n.Operator)
		if i < code.N {
			v.terms.Members = append(v.terms.Members, n.Seat)
		}
	}
	return v
}

// Amend changes the terms.
func (v *Vault) Amend(change func(*tablestore.Terms)) {
	v.mu.Lock()
	defer v.mu.Unlock()
	change(&v.terms)
}

// Rotate gives the vault a new recipient, and all devices its identity.
func (v *Vault) Rotate() {
	v.Amend(func(t *tablestore.Terms) {
		id, err := seal.NewIdentity([32]byte{byte(len(t.Identities) + 1)})
		if err != nil {
			panic(err)
		}
		t.Recipient, t.Identities = id.Recipient(), append(slices.Clone(t.Identities), id)
	})
}

// Entries returns the commits, oldest first.
func (v *Vault) Entries() (all []Entry) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, e := range v.entries {
		all = append(all, *e)
	}
	return all
}

// Calls returns how often clients have called a method of that name.
func (v *Vault) Calls(method string) int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.calls[method]
}

// Release releases the commits that chosen picks, and erases the segments that no other refers to.
func (v *Vault) Release(chosen func(Entry) bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	live := map[ident.CID]bool{}
	for _, e := range v.entries {
		if e.Released = e.Released || chosen(*e); !e.Released {
			for _, s := range e.Segments() {
				live[s] = true
			}
		}
	}
	for s := range v.segments {
		if !live[s] {
			for _, n := range v.Nodes {
				n.erase(s)
			}
			delete(v.segments, s)
			delete(v.repaired, s)
		}
	}
}

// Repair makes the committed segments independent of the nodes' faults, as audits and repair do in time.
func (v *Vault) Repair() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	for s := range v.segments {
		rows, err := v.rows(s, func(*Node) bool { return true })
		if err != nil {
			return err
		}
		v.repaired[s] = rows
	}
	return nil
}

// rows returns the data rows of a committed segment, from the nodes that are usable.
func (v *Vault) rows(segment ident.CID, usable func(*Node) bool) ([][]byte, error) {
	c, ok := v.segments[segment]
	if !ok {
		return nil, fmt.Errorf("segment %v is not in the vault", segment)
	}
	if rows := v.repaired[segment]; rows != nil {
		return rows, nil
	}
	d, _ := erasure.ParseDescriptor(c.Descriptor) // Commit has parsed it
	rows := make([][]byte, d.N)
	var want []int
	for i, key := range c.Nodes {
		if n := v.node(key); n != nil && usable(n) {
			rows[i] = n.shards[shardID{segment, i}]
		}
		if rows[i] == nil && i < int(d.K) {
			want = append(want, i)
		}
	}
	if want == nil {
		return rows, nil
	}
	coder, err := erasure.NewCoder(d.Code())
	if err == nil {
		err = coder.Rebuild(rows, want)
	}
	return rows, err
}

func (v *Vault) node(key ident.PublicKey) *Node {
	if i := slices.IndexFunc(v.Nodes, func(n *Node) bool { return n.Node == key }); i >= 0 {
		return v.Nodes[i]
	}
	return nil
}

// Client is one process of a device. It implements tablestore.Ledger.
type Client struct {
	delay  atomic.Int64 // see Throttle
	vault  *Vault
	Device ident.PrivateKey

	// The vault's lock guards these.
	steps   int // until the crash; negative for none
	crashed bool
	hook    func(method string, done bool) error
}

var _ tablestore.Ledger = (*Client)(nil)

// Client returns a new process of the device with that number, from 1.
func (v *Vault) Client(device byte) *Client { return &Client{vault: v, Device: Key(device), steps: -1} }

// CrashAfter lets all calls fail after so many more steps. A call has one before its effect, and one after it.
func (c *Client) CrashAfter(steps int) {
	c.vault.mu.Lock()
	defer c.vault.mu.Unlock()
	c.steps, c.crashed = steps, steps == 0
}

// Crashed reports whether the crash has come. CrashAfter(-1) ends it, as if the process had only been cut off.
func (c *Client) Crashed() bool {
	c.vault.mu.Lock()
	defer c.vault.mu.Unlock()
	return c.crashed
}

// Intercept calls hook before and after the effect of each call. It may block, and its error is the call's.
func (c *Client) Intercept(hook func(method string, done bool) error) {
	c.vault.mu.Lock()
	defer c.vault.mu.Unlock()
	c.hook = hook
}

func (c *Client) step(ctx context.Context, method string, done bool) error {
	c.vault.mu.Lock()
	if c.steps > 0 {
		c.steps--
	}
	c.crashed = c.steps == 0
	crashed, hook := c.crashed, c.hook
	c.vault.mu.Unlock()
	if crashed {
		return ErrDown
	}
	if hook != nil {
		if err := hook(method, done); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// call runs an effect with the vault locked.
func (c *Client) call(ctx context.Context, method string, effect func() error) error {
	if err := c.step(ctx, method, false); err != nil {
		return err
	}
	c.vault.mu.Lock()
	c.vault.calls[method]++
	err := effect()
	c.vault.mu.Unlock()
	if err != nil {
		return err
	}
	return c.step(ctx, method, true)
}

func (v *Vault) quorum() bool {
	up := 0
	for _, m := range v.terms.Members {
		if v.node(m.Node).answers() {
			up++
		}
	}
	return 2*up > len(v.terms.Members)+v.terms.Faults
}

// Sync implements tablestore.Ledger.
func (c *Client) Sync(ctx context.Context) (s tablestore.Standing, err error) {
	err = c.call(ctx, "Sync", func() error {
		s = tablestore.Standing{Terms: c.vault.terms, Proven: c.vault.quorum()}
		s.Quorum = (len(s.Members)+s.Faults)/2 + 1
		for _, e := range c.vault.entries {
			s.Commits = append(s.Commits, e.Commit)
		}
		slices.SortStableFunc(s.Commits, func(a, b tablestore.Commit) int { return a.Lane.Compare(b.Lane) })
		return nil
	})
	return s, err
}

func (v *Vault) entry(id ident.CID, f func(*Entry)) error {
	i := slices.IndexFunc(v.entries, func(e *Entry) bool { return e.Entry == id })
	if i < 0 {
		return fmt.Errorf("entry %v is not in the vault", id)
	}
	f(v.entries[i])
	return nil
}

// Manifest implements tablestore.Ledger.
func (c *Client) Manifest(ctx context.Context, entry ident.CID) (p []byte, err error) {
	err = c.call(ctx, "Manifest", func() error { return c.vault.entry(entry, func(e *Entry) { p = e.Manifest }) })
	return p, err
}

// Hold implements tablestore.Ledger.
func (c *Client) Hold(ctx context.Context, entry ident.CID, until time.Time, strict bool) error {
	return c.call(ctx, "Hold", func() error {
		return c.vault.entry(entry, func(e *Entry) { e.HeldUntil, e.Strict = until, strict })
	})
}

// Seats implements tablestore.Ledger.
func (c *Client) Seats(ctx context.Context, before []tablestore.Seat) (seats []tablestore.Seat, err error) {
	err = c.call(ctx, "Seats", func() error {
		v := c.vault
		if seats = make([]tablestore.Seat, v.terms.Code.N); len(before) == len(seats) {
			copy(seats, before)
		}
		usable := func(n *Node) bool { return n != nil && n.answers() && n.mode != Leaving }
		for i, seat := range seats {
			spare := slices.IndexFunc(v.Nodes, func(n *Node) bool { return usable(n) && !slices.Contains(seats, n.Seat) })
			if !usable(v.node(seat.Node)) && spare >= 0 {
				seats[i] = v.Nodes[spare].Seat
			}
		}
		return nil
	})
	return seats, err
}

// Logs implements tablestore.Ledger.
func (c *Client) Logs(node ident.PublicKey) logs.Holder { return holder{c, c.vault.node(node)} }

// ReadRow implements tablestore.Ledger.
func (c *Client) ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error {
	return c.call(ctx, "ReadRow", func() error {
		rows, err := c.vault.rows(segment, func(n *Node) bool { return n.answers() && n.mode != Lying })
		if err != nil {
			return err
		}
		if offset+int64(len(dst)) > int64(len(rows[row])) {
			return errors.New("the range is outside the row")
		}
		copy(dst, rows[row][offset:])
		return nil
	})
}

// Commit implements tablestore.Ledger. It refuses what members refuse.
func (c *Client) Commit(ctx context.Context, d tablestore.Draft) (made tablestore.Commit, err error) {
	err = c.call(ctx, "Commit", func() error {
		v := c.vault
		var newest tablestore.Commit
		for _, e := range v.entries {
			if e.Lane == c.Device.Public() {
				newest = e.Commit
			}
		}
		if newest.Entry != d.After {
			return tablestore.ErrOvertaken
		}
		if err := v.judge(d); err != nil {
			return err
		}
		made = tablestore.Commit{Entry: ident.SumDagCBOR(fmt.Append(nil, len(v.entries))), Lane: c.Device.Public(), Height: newest.Height + 1, Time: time.Now()}
		v.entries = append(v.entries, &Entry{Commit: made, Draft: d})
		for _, s := range d.Closed {
			v.segments[ident.SumDagCBOR(s.Descriptor)] = s
		}
		return nil
	})
	return made, err
}

func (v *Vault) judge(d tablestore.Draft) error {
	if !v.quorum() {
		return ErrDown
	}
	for _, s := range d.Needs {
		if _, ok := v.segments[s]; !ok {
			return tablestore.ErrReleased
		}
	}
	for _, s := range d.Closed {
		id := ident.SumDagCBOR(s.Descriptor)
		desc, err := erasure.ParseDescriptor(s.Descriptor)
		if _, known := v.segments[id]; known || err != nil || len(s.Nodes) != int(desc.N) {
			return errors.Join(errors.New("a new segment is malformed, or not new"), err)
		}
		seating := journal.Seating{K: int(desc.K), Faults: v.terms.Faults, Seats: make([]journal.Seat, desc.N)}
		for i, key := range s.Nodes {
			if n := v.node(key); n != nil && n.answers() && (n.mode == Lying || n.nonces[shardID{id, i}] == d.Nonce) {
				seating.Seats[i] = n.Seat
			}
		}
		if !seating.Enough(func(int) bool { return true }) {
			return errors.New("too few receipts for a new segment")
		}
	}
	return nil
}

// Now implements tablestore.Ledger.
func (c *Client) Now() time.Time { return time.Now() }
