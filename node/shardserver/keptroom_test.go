//go:build slow

package shardserver_test

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/p2p/network"
	"holdfast/p2p/shardrpc"
	"holdfast/store/logs"
	"holdfast/store/storetest"
)

var fillings = flag.Int("fillings", 3, "how many random nodes TestNoParticipantTakesTheLastRoom fills")

// street is a node of a closed network, with the participants that store on it.
type street struct {
	*nodetest.Bench
	list   *network.List
	folder string // of the operator's files
	shops  []*shop
	serial uint64 // of the last segment or log
}

func (st *street) List() *network.List { return st.list }
func (*street) Err() error             { return nil }

// shop is a participant with two vaults. Its figures are the test's own.
type shop struct {
	vaults       []*nodetest.Bench
	used, coming int64
}

func newStreet(t *testing.T, capacity int64, users int) *street {
	b := nodetest.NewSizedBench(t, 4, capacity)
	st := &street{Bench: b, folder: t.TempDir()}
	valid := func(l *network.List, err error) { must(t, err); st.list = l }
	founder := network.Speaker{Operator: b.Me.Operator.Public(), Node: b.Me.Node}
	for i, m := range b.Vault.Members {
		pass := ledgertest.Key(fmt.Sprint("pass ", i))
		if i == 0 {
			valid(network.Found(m.Node, m.Certificate, pass.Public(), b.Clock.Now()))
		} else {
			request, err := network.SignOperatorRequest(st.list.ID(), m.Node, m.Certificate, pass.Public())
			must(t, err)
			valid(st.list.Admit(founder, request, 0, b.Clock.Now()))
		}
		if i >= users {
			continue
		}
		sh := &shop{}
		for j := range 2 {
			v := st.newVault(fmt.Sprint(i, "/", j))
			claim, err := network.SignClaim(st.list.ID(), m.Operator.Public(), pass, v.Vault.Owner)
			must(t, err)
			valid(st.list.WithClaim(claim))
			sh.vaults = append(sh.vaults, v)
		}
		st.shops = append(st.shops, sh)
	}
	b.Shelf.Policy = nodetest.PolicyIn(t, st.folder, nodeconfig.Config{}, b.Clock.Now)
	b.Shelf.Policy.Follow(st)
	return st
}

// newVault returns the same node as another owner's vault sees it.
func (st *street) newVault(name string) *nodetest.Bench {
	v := &ledgertest.Vault{Owner: ledgertest.Key("owner " + name), Members: st.Vault.Members}
	var err error
	v.Signed, err = ledger.SignCharter(v.Owner, v.Draft("shop"))
	must(st.T, err)
	v.Charter, err = ledger.VerifyFirstCharter(v.Signed)
	must(st.T, err)
	_, err = st.Stores().Member.Accept(v.Signed)
	must(st.T, err)
	b := *st.Bench
	b.Vault = v
	return &b
}

// segment returns a new one whose rows have about that size.
func (st *street) segment(size int64) storetest.Segment {
	st.serial++
	return storetest.NewSegment(st.T, erasure.Code{K: 1, N: 2}, int(size), st.serial)
}

func (st *street) put(ctx context.Context, s *nodetest.Session, size int64) error {
	return nodetest.Put(ctx, s, nodetest.Nonce, st.segment(size), 0)
}

// fill puts until the node refuses, and returns the refusal.
func (st *street) fill(ctx context.Context, s *nodetest.Session) (err error) {
	for _, size := range []int64{1 << 20, 32 << 10} {
		for err = nil; err == nil; {
			err = st.put(ctx, s, size)
		}
	}
	return err
}

func (st *street) free() int64 { return st.Stores().Shelf.Unfilled(st.T.Context()) }

// filling is one random story of a node.
type filling struct {
	*street
	r        *rand.Rand
	capacity int64
	open     []func() // each finishes a put that has begun
	refused  map[string]int
}

// fits is the invariant. Part is 1 for new data, and 2 for what may take half of the kept room.
func (f *filling) fits(sh *shop, size, part int64) bool {
	share, free, lacking := f.capacity/int64(len(f.shops)), f.free(), int64(0)
	for _, other := range f.shops {
		free -= other.coming
		if other != sh {
			lacking += max(share-other.used-other.coming, 0)
		}
	}
	kept := min(lacking, f.capacity/10)
	return kept == 0 || sh.used+sh.coming+size <= share || free-size >= kept/part
}

// judge runs a write, and reports whether the node has taken it. Margin is what such a write must leave besides.
func (f *filling) judge(kind string, sh *shop, size, margin, part int64, write func() error) bool {
	mayPass, mustPass := f.fits(sh, size, part), f.fits(sh, size+margin, part)
	switch err := write(); {
	case err == nil && !mayPass:
		f.T.Fatalf("%s of %d bytes has taken the kept room: the shop uses %d, and %d of %d are free", kind, size, sh.used, f.free(), f.capacity)
	case err == nil:
		return true
	case errors.Is(err, shardrpc.ErrKeptRoom) && !mustPass:
		f.refused[kind]++
	case !errors.Is(err, shardrpc.ErrFull):
		f.T.Fatalf("%s of %d bytes: %v; the shop uses %d, and %d of %d are free", kind, size, err, sh.used, f.free(), f.capacity)
	}
	return false
}

// begin starts a put, and holds its row back once the node has admitted it.
func (f *filling) begin(kind string, sh *shop, s *nodetest.Session, nonce shardrpc.Nonce, size, part int64) {
	g := f.segment(size)
	size = int64(len(g.Rows[0]))
	row, admitted, resume, done := bytes.NewReader(g.Rows[0]), make(chan error, 2), make(chan struct{}), make(chan error, 1)
	wait := sync.OnceFunc(func() { admitted <- nil; <-resume })
	release := sync.OnceFunc(func() { close(resume) })
	f.T.Cleanup(release)
	held := nodetest.ReaderFunc(func(p []byte) (int, error) { wait(); return row.Read(p) })
	hasBegun := f.judge(kind, sh, size, 0, part, func() error {
		go func() {
			err := s.Put(f.T.Context(), nonce, 0, g.Descriptor, held)
			admitted <- err
			done <- err
		}()
		return <-admitted
	})
	if !hasBegun {
		return
	}
	sh.coming += size
	f.open = append(f.open, func() {
		release()
		if err := <-done; err == nil {
			sh.used += size
		} else if !errors.Is(err, shardrpc.ErrFull) {
			f.T.Errorf("%s that has begun: %v", kind, err)
		}
		sh.coming -= size
	})
}

func (f *filling) finishUntil(left int) {
	for len(f.open) > left {
		finish := f.open[0]
		f.open = f.open[1:]
		finish()
	}
}

// step lets one shop write. The first is the greedy one.
func (f *filling) step() {
	sh, ctx := f.shops[0], f.T.Context()
	if f.r.IntN(6) == 0 {
		sh = f.shops[f.r.IntN(len(f.shops))]
	}
	v, size := sh.vaults[f.r.IntN(2)], 16<<10+f.r.Int64N(f.capacity/25)
	f.serial++
	name, data := logs.Name{Lane: ledgertest.Key("device").Public(), Epoch: 1, Number: f.serial}, make([]byte, size/4)
	switch f.r.IntN(8) {
	case 0:
		unclosed, _ := f.Stores().Logs.Unclosed(v.Vault.ID())
		write := func() error { return logSession(v.Session()).AppendLog(ctx, name, 0, size/4, bytes.NewReader(data)) }
		if f.judge("an append", sh, size/4, unclosed+size/4+2<<20, 1, write) {
			sh.used += size / 4
		}
	case 1:
		name.Copy = logs.CopyOf(ident.SumRaw(data).Hash())
		write := func() error { return logSession(v.StewardSession()).TakeLog(ctx, name, size/4, bytes.NewReader(data)) }
		if f.judge("a drain", sh, size/4, 0, 2, write) {
			sh.used += size / 4
		}
	case 2:
		f.begin("a repair", sh, v.StewardSession(certified, certified), later, size, 2)
	default:
		f.begin("a put", sh, v.Session(), nodetest.Nonce, size, 1)
	}
	f.finishUntil(f.r.IntN(6))
}

func logSession(s *nodetest.Session) shardrpc.LogSession { return s.Session.(shardrpc.LogSession) }

// Random nodes are filled by puts that overlap, by gateways, by repair and by drains. A model judges each answer.
func TestNoParticipantTakesTheLastRoom(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	r, refused := rand.New(rand.NewPCG(seeded.Seed(t), 1)), map[string]int{}
	for i := range *fillings {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			capacity := 12<<20 + r.Int64N(36<<20)
			f := &filling{street: newStreet(t, capacity, 2+r.IntN(3)), r: r, capacity: capacity, refused: refused}
			for range 200 {
				f.step()
			}
			f.finishUntil(0)
		})
	}
	if len(refused) != 4 {
		t.Errorf("not every kind of write has reached the kept room: %v", refused)
	}
}

func TestTheRefusedShopIsToldItsRoom(t *testing.T) {
	t.Parallel()
	const capacity = 10 << 20
	st, ctx := newStreet(t, capacity, 2), t.Context()
	large, small := st.shops[0].vaults[0], st.shops[1].vaults[0]
	wantErr(t, "the large shop", st.fill(ctx, large.Session()), shardrpc.ErrKeptRoom)
	wantErr(t, "its other vault", st.put(ctx, st.shops[0].vaults[1].Session(), 64<<10), shardrpc.ErrKeptRoom)
	key, c := large.Device("device", ledger.Full)
	remote := large.Dial(key.Public()).Holder(st.Keys.Cert.Node, large.Vault.ID(), c)
	g := st.segment(64 << 10)
	wantErr(t, "over the wire", remote.Put(ctx, nodetest.Nonce, 0, g.Descriptor, g.Rows[0]), shardrpc.ErrKeptRoom)
	if info, err := remote.Info(ctx); err != nil || info.Free > 64<<10 || info.Free+info.Kept != st.free() {
		t.Errorf("the large shop is told %+v, %v", info, err)
	}
	if info, err := remote.Info(ctx); err != nil || info.Freeing != capacity/20 {
		t.Errorf("for freeing space, the large shop is told %+v, %v", info, err)
	}
	if info, err := small.Session().Info(ctx); err != nil || info.Free != st.free() || info.Kept != 0 {
		t.Errorf("the small shop is told %+v, %v", info, err)
	}
	if info, err := large.StewardSession().Info(ctx); err != nil || info.Kept != capacity/20 || info.Free+info.Kept != st.free() {
		t.Errorf("its steward is told %+v, %v", info, err)
	}
	first, _ := st.list.Participant(st.Me.Operator.Public())
	if got := st.Shelf.Policy.LargestUser(ctx, st.Stores()); got.Label != first.Label || got.Left > 64<<10 {
		t.Errorf("the operator is told %+v", got)
	}
	must(t, st.put(ctx, small.Session(), capacity/25))

	must(t, policy.Allow(st.folder, policy.Allowance{Vault: large.Vault.ID()}))
	must(t, st.Shelf.Policy.Reload(ctx))
	wantErr(t, "an allowed vault", st.fill(ctx, large.Session()), shardrpc.ErrFull)
}

func TestTheOnlyUserFillsANode(t *testing.T) {
	t.Parallel()
	st := newStreet(t, 4<<20, 1)
	wantErr(t, "the last put", st.fill(t.Context(), st.shops[0].vaults[0].Session()), shardrpc.ErrFull)
	if st.free() > 64<<10 {
		t.Errorf("%d bytes are left", st.free())
	}
}

// The other shop has used most of the kept room. The large one can still free space, but cannot take the rest that way.
func TestFreeingTakesHalfOfWhatIsLeft(t *testing.T) {
	t.Parallel()
	st, ctx := newStreet(t, 20<<20, 2), t.Context()
	large, marked := st.shops[0].vaults[0], logs.MarkFreeing(ctx)
	wantErr(t, "new data", st.fill(ctx, large.Session()), shardrpc.ErrKeptRoom)
	must(t, st.put(ctx, st.shops[1].vaults[0].Session(), 1200<<10))

	key, c := large.Device("server", ledger.Append)
	appender, err := large.Open(key.Public(), c)
	must(t, err)
	wantErr(t, "a device that cannot delete", st.put(marked, appender, 32<<10), shardrpc.ErrKeptRoom)

	before := st.free()
	wantErr(t, "the last write", st.fill(marked, large.Session()), shardrpc.ErrKeptRoom)
	if left := st.free(); left < before*45/100 || left > before*55/100 {
		t.Errorf("%d of %d bytes are left", left, before)
	}
}

func TestARefusedGatewayAppendsToFreeSpace(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	st, ctx := newStreet(t, 64<<20, 2), t.Context()
	large := st.shops[0].vaults[0]
	wantErr(t, "new data", st.fill(ctx, large.Session()), shardrpc.ErrKeptRoom)
	g := large.Gateway("device", ledger.Gateway)
	l, err := g.List(ctx, logs.Query{From: logs.Name{Lane: g.Lane}, Writer: true})
	if err != nil || l.Room != 0 || l.ForFreeing < 3<<19 {
		t.Fatalf("%+v, %v", l, err)
	}
	data := make([]byte, l.ForFreeing)
	wantErr(t, "content", g.Append(ctx, g.Log(1), 0, data[:100]), logs.ErrFull)
	must(t, g.Append(logs.MarkFreeing(ctx), g.Log(1), 0, data))
}
