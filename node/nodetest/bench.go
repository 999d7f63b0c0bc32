package nodetest

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/audit"
	"holdfast/node/clock"
	"holdfast/node/findings"
	"holdfast/node/identity"
	"holdfast/node/ledgerserver"
	"holdfast/node/members"
	"holdfast/node/metrics"
	"holdfast/node/nodeconfig"
	"holdfast/node/shardserver"
	"holdfast/node/traffic"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store/disk"
	"holdfast/store/diskshare"
	"holdfast/store/seats"
)

// Bench is a member's node without a network: its volume, its shelf, its ledgers.
type Bench struct {
	T        testing.TB
	Vault    *ledgertest.Vault
	Me       ledgertest.Member
	Clock    *Clock
	Home     string // the node's folder
	Keys     identity.Keyring
	Log      *slog.Logger
	Registry *prometheus.Registry
	Meters   *metrics.Meters
	Throttle *traffic.Throttle
	Takeover *findings.Takeover
	Shelf    *shardserver.Server
	Ledgers  *ledgerserver.Server
	Volume   *volume.Volume
	Sources  map[ident.PublicKey]string // networks of peers
	Accepted int                        // vaults that were accepted
	Releases int                        // that were certified or taken back
	Behind   int                        // times that it was shown what it cannot follow
}

// Capacity is the size of a bench's main volume, in bytes.
const Capacity = 256 << 20

// NewBench makes the node of the first member of a vault.
func NewBench(t testing.TB, members int) *Bench {
	t.Helper()
	return NewBenchAt(t, t.TempDir(), members)
}

// NewBenchAt is newBench in a folder that may hold its volume already.
func NewBenchAt(t testing.TB, dir string, members int) *Bench {
	t.Helper()
	return NewBenchOf(t, dir, ledgertest.NewVault("bench", members), 0)
}

// NewBenchOf makes the node of one of a vault's members.
func NewBenchOf(t testing.TB, dir string, v *ledgertest.Vault, member int) *Bench {
	t.Helper()
	return newBench(t, dir, v, member, Capacity, nil)
}

// NewSizedBench is NewBench with another capacity.
func NewSizedBench(t testing.TB, members int, capacity int64) *Bench {
	t.Helper()
	return newBench(t, t.TempDir(), ledgertest.NewVault("bench", members), 0, capacity, nil)
}

// NewSeatBench makes a seat of an own store, which shares its file system with the other seats of these accounts.
func NewSeatBench(t testing.TB, accounts *diskshare.Accounts) *Bench {
	t.Helper()
	return newBench(t, t.TempDir(), ledgertest.NewVault("bench", seats.Count), 0, Capacity, accounts)
}

func newBench(t testing.TB, dir string, v *ledgertest.Vault, member int, capacity int64, accounts *diskshare.Accounts) *Bench {
	t.Helper()
	b := &Bench{T: t, Vault: v, Me: v.Members[member], Clock: NewClock()}
	b.Home, b.Log, b.Registry = dir, slog.New(slog.DiscardHandler), prometheus.NewRegistry()
	b.Keys = identity.Keyring{Node: b.Me.Node, Vote: b.Me.Vote, Cert: Verified(t, b.Me.Certificate), Signed: b.Me.Certificate}
	b.Meters, b.Throttle = metrics.New(b.Registry, "test"), traffic.NewThrottle(nil, b.Clock.Now)
	b.Takeover = findings.NewTakeover(audit.DefaultRepair, b.Clock.Now, alwaysInformed)
	if _, err := os.Lstat(b.Dir()); err != nil {
		b.format()
	}
	var err error
	b.Volume, err = volume.Open(t.Context(), volume.Config{
		Dir: dir, Keys: b.Keys, Volumes: nodeconfig.NewVolumeList(dir, nodeconfig.Config{Capacity: capacity}),
		Audits: audit.Rules{Every: audit.DefaultEvery, RepairAfter: audit.DefaultRepair, Vetting: audit.RealVetting, Now: b.Clock.Now},
		Doubt:  mustWatch(t, dir, b.Clock.Now).Doubt, Meters: b.Meters, Now: b.Clock.Now, Stopwatch: b.Clock.Now, Log: b.Log,
		Accounts: accounts,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Volume.Close(); err != nil {
			t.Error(err)
		}
	})
	nobody := func(context.Context, ident.PublicKey) ident.PublicKey { return ident.PublicKey{} }
	b.Shelf = &shardserver.Server{
		Keys: b.Keys, Volume: b.Volume, Throttle: b.Throttle, Now: b.Clock.Now, Meters: b.Meters,
		Segments: &members.SegmentChecker{Witnesses: &FakeWitnesses{Vault: v}, Log: b.Log},
		Operator: nobody, Source: b.from,
	}
	b.Ledgers = &ledgerserver.Server{
		Volume: b.Volume, OnAccept: func() { b.Accepted++ }, OnRelease: func(ident.CID) { b.Releases++ }, OnBehind: func() { b.Behind++ },
		Takeover: b.Takeover, Now: b.Clock.Now, Meters: b.Meters, Log: b.Log,
		Operator: nobody, Source: b.from,
	}
	return b
}

// alwaysInformed is a member that has never been away.
func alwaysInformed(*volume.Stores, ident.CID) (findings.Contact, bool) {
	return findings.Contact{}, true
}

// from is the network of all peers, unless a test gives them others.
func (b *Bench) from(peer ident.PublicKey) string { return cmp.Or(b.Sources[peer], "192.0.2.0/24") }

// mustWatch makes a clock's watch that sees no other node.
func mustWatch(t testing.TB, dir string, now func() time.Time) *clock.Watch {
	t.Helper()
	w, err := clock.NewWatch(dir, now, func() (int, time.Duration) { return 0, 0 })
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// Verified returns the content of a valid node certificate.
func Verified(t testing.TB, s ident.Signed) ledger.NodeCertificate {
	t.Helper()
	c, err := ledger.VerifyNodeCertificate(s)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// Dir returns the folder of the main volume.
func (b *Bench) Dir() string { return filepath.Join(b.Home, nodeconfig.VolumeName) }

// format makes an empty volume.
func (b *Bench) format() {
	b.T.Helper()
	m := disk.Marker{Volume: disk.VolumeID{1}, Node: b.Me.Node.Public(), Vote: b.Me.Vote.Public(), Created: 1}
	if err := disk.Create(b.Dir(), m); err != nil {
		b.T.Fatal(err)
	}
}

// Device is a machine with full rights in the vault.
func (b *Bench) Device(name string, rights ledger.Rights) (ident.PrivateKey, shardrpc.Credential) {
	key := ledgertest.Key(name)
	return key, shardrpc.Credential{Charter: b.Vault.Signed, Grant: b.Vault.Grant(key, rights)}
}

// Session is a session of the shard protocol, with the peer that opened it.
type Session struct {
	shardrpc.Session
	Peer ident.PublicKey
}

// Open opens a peer's session in the bench's vault.
func (b *Bench) Open(peer ident.PublicKey, c shardrpc.Credential) (*Session, error) {
	s, err := b.Shelf.Open(b.T.Context(), peer, b.Vault.ID(), c)
	if err != nil {
		return nil, err
	}
	return &Session{s, peer}, nil
}

// Session is the one of a device with full rights.
func (b *Bench) Session() *Session {
	b.T.Helper()
	key, c := b.Device("device", ledger.Full)
	s, err := b.Open(key.Public(), c)
	if err != nil {
		b.T.Fatal(err)
	}
	return s
}

// Stores gives a test what is behind the volume, while it is there.
func (b *Bench) Stores() *volume.Stores {
	b.T.Helper()
	var open *volume.Stores
	must(b.T, b.Volume.Use(context.Background(), func(p *volume.Stores) error {
		open = p
		return nil
	}))
	return open
}

// Wipe empties the volume under the node.
func (b *Bench) Wipe() {
	b.T.Helper()
	entries, err := os.ReadDir(b.Dir())
	if err != nil {
		b.T.Fatal(err)
	}
	for _, e := range entries {
		if err := os.RemoveAll(filepath.Join(b.Dir(), e.Name())); err != nil {
			b.T.Fatal(err)
		}
	}
}

// WantEmpty checks that nothing was made on a volume that is gone.
func (b *Bench) WantEmpty() {
	b.T.Helper()
	entries, err := os.ReadDir(b.Dir())
	if err != nil {
		b.T.Fatal(err)
	}
	for _, e := range entries {
		b.T.Errorf("%s was made on a volume that is gone", e.Name())
	}
}

// Encode returns a structure's bytes.
func Encode(t testing.TB, v any) []byte {
	t.Helper()
	p, err := wire.Encode(v)
	must(t, err)
	return p
}

func must(t interface{ Fatal(...any) }, err error) {
	if err != nil {
		t.Fatal(err)
	}
}
