//go:build slow

package bucketvault_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/erasure"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/leaktest"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(leaktest.Run(m))
}

// world is a network with one vault, and a clock that a test can move.
type world struct {
	t     *testing.T
	net   *testnet.Network
	kit   local.Kit
	ahead atomic.Int64
}

const expiryAfter = 3 * time.Hour

// newWorld returns the machine that has made the vault, with full rights.
func newWorld(t *testing.T, nodes int, change func(*vault.CreateOptions)) *machine {
	t.Helper()
	effort.Slow(t)
	t.Parallel()
	w := &world{t: t}
	w.net = must(testnet.InProcess(t.Context(), testnet.Config{
		Dir: t.TempDir(), Nodes: nodes, Operators: nodes, Clock: func(string) func() time.Time { return w.now },
	}))(t)
	t.Cleanup(func() { check(t, w.net.Down(context.Background())) })
	m := w.emptyMachine()
	c := vault.CreateOptions{
		Name: "shop", Bootstrap: w.net.Bootstrap(), Code: erasure.Code{K: 2, N: 4}, Rights: ledger.Full, Device: "office", Options: m.options(),
		Expiry: ledger.Expiry{After: int64(expiryAfter / time.Second)}, KeepKit: func(k local.Kit) error { w.kit = k; return nil },
	}
	if change != nil {
		change(&c)
	}
	_, _, err := vault.Create(t.Context(), m.home, c)
	check(t, err)
	return m
}

func (w *world) now() time.Time       { return time.Now().Add(time.Duration(w.ahead.Load())) }
func (w *world) pass(d time.Duration) { w.ahead.Add(int64(d)) }

// nameOf returns the name of a seat's node.
func (w *world) nameOf(seat tablestore.Seat) string {
	w.t.Helper()
	for _, name := range w.net.Names() {
		if c, _, err := identity.ReadCertificate(w.net.NodeDir(name)); err == nil && c.Node == seat.Node {
			return name
		}
	}
	w.t.Fatalf("no node has the seat %v", seat)
	return ""
}

func (w *world) harm(how testnet.Harm, seat tablestore.Seat) {
	w.t.Helper()
	must(w.net.Break(w.t.Context(), how, w.nameOf(seat)))(w.t)
}

// machine has one profile of the vault.
type machine struct {
	*world
	home local.Home
}

func (w *world) emptyMachine() *machine {
	dir := w.t.TempDir()
	return &machine{w, local.Home{Dir: filepath.Join(dir, "home"), Cache: filepath.Join(dir, "cache")}}
}

func (w *world) tryJoin(name string, r ledger.Rights) (*machine, error) {
	m := w.emptyMachine()
	_, err := devices.Claim(w.t.Context(), m.home, devices.ClaimOptions{
		Kit: w.kit, Name: "shop", Bootstrap: w.net.Bootstrap(), Device: name, Rights: r, Enrol: true, Options: m.options(),
	})
	return m, err
}

func (w *world) join(name string, r ledger.Rights) *machine {
	w.t.Helper()
	return must(w.tryJoin(name, r))(w.t)
}

func (m *machine) options() local.Options {
	return local.Options{Now: m.now, Wait: time.Minute, Warn: func(text string) { m.t.Log("warning:", text) }}
}

func (m *machine) config(writes bool) bucketvault.Config {
	return bucketvault.Config{Home: m.home, Name: "shop", Options: m.options(), Writes: writes}
}

// command runs f in a session that is up to date, as a command would.
func (m *machine) command(f func(s *vault.Session)) {
	m.t.Helper()
	s := must(vault.Open(m.t.Context(), m.home, "shop", m.options()))(m.t)
	defer s.Close()
	must(s.Replica.Sync(m.t.Context()))(m.t)
	f(s)
}

// gateway makes commits of segments that are not logs.
type gateway struct {
	*bucketvault.Vault
	t     *testing.T
	seats []tablestore.Seat
	last  ident.CID
}

func (m *machine) gateway(writes bool) *gateway {
	m.t.Helper()
	g := &gateway{Vault: must(bucketvault.Open(m.t.Context(), m.config(writes)))(m.t), t: m.t}
	m.t.Cleanup(func() { check(m.t, g.Close()) })
	if writes {
		g.seats = g.awaitSeats(func(seats []tablestore.Seat) bool { return !slices.Contains(seats, tablestore.Seat{}) })
	}
	return g
}

type segment struct {
	id   ident.CID
	rows [][]byte
}

// draft puts a segment of random bytes at the seats.
func (g *gateway) draft(needs ...segment) (tablestore.Draft, segment) {
	g.t.Helper()
	d, p := tablestore.Draft{After: g.last, Manifest: []byte(rand.Text())}, make([]byte, 100_000)
	rand.Read(d.Nonce[:])
	rand.Read(p)
	coder := must(erasure.NewCoder(erasure.Code{K: 2, N: 4}))(g.t)
	rows := must(coder.Encode(p, [][]byte{make([]byte, len(p)/2), make([]byte, len(p)/2)}))(g.t)
	descriptor := must(coder.Describe(rows, int64(len(p))))(g.t)
	closed := tablestore.Closed{Descriptor: descriptor.Encode()}
	for row, seat := range g.seats {
		check(g.t, g.Logs(seat.Node).Put(g.t.Context(), d.Nonce, row, closed.Descriptor, rows[row]))
		closed.Nodes = append(closed.Nodes, seat.Node)
	}
	d.Closed = append(d.Closed, closed)
	for _, seg := range needs {
		d.Needs = append(d.Needs, seg.id)
	}
	return d, segment{descriptor.CID(), rows}
}

func (g *gateway) offer(d tablestore.Draft) ident.CID {
	g.t.Helper()
	g.last = must(g.Commit(g.t.Context(), d))(g.t).Entry
	return g.last
}

func (g *gateway) commit(needs ...segment) (ident.CID, segment) {
	g.t.Helper()
	d, seg := g.draft(needs...)
	return g.offer(d), seg
}

// reads checks a range of each row.
func reads(t *testing.T, l tablestore.Ledger, seg segment) {
	t.Helper()
	for row, want := range seg.rows {
		got := make([]byte, 20_000)
		if err := l.ReadRow(t.Context(), seg.id, row, 17_000, got); err != nil || !bytes.Equal(got, want[17_000:37_000]) {
			t.Errorf("row %d has other bytes: %v", row, err)
		}
	}
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	tick, limit := time.NewTicker(50*time.Millisecond), time.After(3*time.Minute)
	defer tick.Stop()
	for !holds() {
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		check(t, err)
		return v
	}
}
