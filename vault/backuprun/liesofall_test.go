//go:build slow

package backuprun

import (
	"bytes"
	"context"
	"flag"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/local"
)

var (
	lies     = flag.Int("lies", 8, "how many sessions TestBeliefs has with a member that lies")
	liesSeed = flag.Uint64("lies-seed", 1, "of its lies")
)

// inventor is a member that changes something in half of its answers, any field of any of
// them, and signs it.
type inventor struct {
	*ledgerrpc.Member
	key ident.PrivateKey
	mu  *sync.Mutex
	r   *rand.Rand
}

// twist changes one thing somewhere in what v points to.
func (i inventor) twist(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			i.twist(v.Elem())
		}
	case reflect.Struct:
		var open []int
		for f := range v.NumField() {
			if v.Type().Field(f).IsExported() {
				open = append(open, f)
			}
		}
		if len(open) > 0 {
			i.twist(v.Field(open[i.r.IntN(len(open))]))
		}
	case reflect.Slice:
		i.twistSlice(v)
	case reflect.Array:
		if v.Len() > 0 && v.CanSet() {
			i.twist(v.Index(i.r.IntN(v.Len())))
		}
	case reflect.Int, reflect.Int64:
		v.SetInt([]int64{0, 1, -1, v.Int() + 1, v.Int() - 1, 2 * v.Int(), 1 << 62}[i.r.IntN(7)])
	case reflect.Uint8, reflect.Uint64:
		v.SetUint(v.Uint() ^ 1<<i.r.IntN(8))
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.String:
		v.SetString([]string{"", "certified", "unknown", "requested", "passed", "released", v.String() + "x"}[i.r.IntN(7)])
	}
}

func (i inventor) twistSlice(v reflect.Value) {
	n := v.Len()
	if n == 0 || !v.CanSet() {
		return
	}
	at := i.r.IntN(n)
	switch i.r.IntN(5) {
	case 0:
		v.Set(v.Slice(0, at))
	case 1:
		v.Set(reflect.AppendSlice(v.Slice3(0, at, at), v.Slice(at+1, n)))
	case 2:
		v.Set(reflect.Append(v.Slice3(0, n, n), v.Index(at)))
	default:
		fresh := reflect.MakeSlice(v.Type(), n, n) // the true answer stays
		reflect.Copy(fresh, v)
		i.twist(fresh.Index(at))
		v.Set(fresh)
	}
}

// refusals are what a member may say instead of an answer.
var refusals = []error{
	ledger.ErrRevoked, ledger.ErrCharter, ledger.ErrFrozen, ledger.ErrBehind, ledger.ErrStale, ledger.ErrFork, ledger.ErrClosing, ledger.ErrUndecided,
	ledger.ErrEarly, ledger.ErrAttempt, ledger.ErrForbidden, ledger.ErrNotMember, ledgerrpc.ErrLocked, ledgerrpc.ErrNotFound, ledgerrpc.ErrForgotten, ledgerrpc.ErrPaused,
}

// lie changes an answer every other time, and refuses it now and then.
func lie[T any](i inventor, answer T, err error) (T, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.r.IntN(8) == 0 {
		return answer, refusals[i.r.IntN(len(refusals))]
	}
	if err == nil && i.r.IntN(2) == 0 {
		i.twist(reflect.ValueOf(&answer))
	}
	return answer, err
}

// lieSigned changes what was signed, and signs it again.
func lieSigned[T any](i inventor, signed ident.Signed, err error, sign func(ident.PrivateKey, T) (ident.Signed, error)) (ident.Signed, error) {
	var v T
	if err != nil || wire.Decode(signed.Object, &v) != nil {
		return signed, err
	}
	changed, err := lie(i, v, nil)
	if err != nil {
		return signed, err
	}
	if again, err := sign(i.key, changed); err == nil {
		return again, nil
	}
	return signed, nil // what cannot be signed is left
}

func (i inventor) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	s, err := i.Member.Heads(ctx, vault, nonce)
	return lieSigned(i, s, err, ledger.SignHeads)
}

func (i inventor) Segments(ctx context.Context, vault ident.CID, nonce [16]byte, segments []ident.CID) (ident.Signed, error) {
	s, err := i.Member.Segments(ctx, vault, nonce, segments)
	return lieSigned(i, s, err, ledger.SignSegments)
}

func (i inventor) Audits(ctx context.Context, vault ident.CID, nonce [16]byte, node ident.PublicKey) (ident.Signed, error) {
	s, err := i.Member.Audits(ctx, vault, nonce, node)
	return lieSigned(i, s, err, ledger.SignAuditReport)
}

func (i inventor) Placed(ctx context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error) {
	s, err := i.Member.Placed(ctx, vault, nonce, shards)
	return lieSigned(i, s, err, ledger.SignPlaced)
}

func (i inventor) Standing(ctx context.Context, vault ident.CID, nonce [16]byte, releases []ident.CID) (ident.Signed, error) {
	s, err := i.Member.Standing(ctx, vault, nonce, releases)
	return lieSigned(i, s, err, ledger.SignStanding)
}

func (i inventor) Propose(ctx context.Context, vault ident.CID, proposal, entry ident.Signed, body []byte) (ident.Signed, error) {
	s, err := i.Member.Propose(ctx, vault, proposal, entry, body)
	return lieSigned(i, s, err, ledger.SignVote)
}

func (i inventor) Certify(ctx context.Context, vault ident.CID, certificate []byte) (ident.Signed, error) {
	s, err := i.Member.Certify(ctx, vault, certificate)
	return lieSigned(i, s, err, ledger.SignAck)
}

func (i inventor) Report(ctx context.Context, vault ident.CID, attempt ident.Signed) (ident.Signed, error) {
	s, err := i.Member.Report(ctx, vault, attempt)
	return lieSigned(i, s, err, ledger.SignReport)
}

func (i inventor) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	p, err := i.Member.Links(ctx, vault, lane, from, limit)
	return lie(i, p, err)
}

func (i inventor) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	p, err := i.Member.Body(ctx, vault, body)
	return lie(i, p, err)
}

func (i inventor) Entry(ctx context.Context, vault, entry ident.CID) ([]byte, error) {
	p, err := i.Member.Entry(ctx, vault, entry)
	return lie(i, p, err)
}

func (i inventor) Successions(ctx context.Context, vault ident.CID, from int64) ([][]byte, error) {
	p, err := i.Member.Successions(ctx, vault, from)
	return lie(i, p, err)
}

func (i inventor) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	p, err := i.Member.Cases(ctx, vault, after)
	return lie(i, p, err)
}

func (i inventor) Released(ctx context.Context, vault ident.CID, from int64, limit int) ([][]byte, error) {
	p, err := i.Member.Released(ctx, vault, from, limit)
	return lie(i, p, err)
}

func (i inventor) Placements(ctx context.Context, vault ident.CID, segments []ident.CID) ([]ledgerrpc.Placement, error) {
	p, err := i.Member.Placements(ctx, vault, segments)
	return lie(i, p, err)
}

func (i inventor) Moves(ctx context.Context, vault ident.CID, from ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error) {
	p, next, err := i.Member.Moves(ctx, vault, from)
	p, _ = lie(i, p, err)
	next, _ = lie(i, next, err)
	return p, next, err
}

// tamper changes a bit in each file of a folder, or cuts it, as often as not.
func tamper(t *testing.T, r *rand.Rand, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || r.IntN(2) == 0 {
			return err
		}
		p, err := os.ReadFile(path)
		if err != nil || len(p) == 0 {
			return err
		}
		if at := r.IntN(len(p)); r.IntN(4) == 0 {
			p = p[:at]
		} else {
			p[at] ^= 1 << r.IntN(8)
		}
		return os.WriteFile(path, p, 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// truth is what a device should believe of its vault.
type truth struct {
	all     []string // snapshots, oldest first
	latest  string   // of the owner's machine
	newest  []byte   // in that
	request string
	charter ident.CID
}

// What a device believes is true, and it gets at its data, whatever one member of four says
// in whatever field, and whatever has become of its cache: it is gone, from before the charter
// was changed, or was changed itself. So it is with a device that may only add: what it calls
// stored the others can read.
func TestBeliefs(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "opens many sessions, one after another")
	t.Parallel()
	m, entropy := newOwned(t)
	r := rand.New(rand.NewPCG(*liesSeed, 0))
	var is truth
	backup := func(s *vault.Session) {
		t.Helper()
		p := bytesOf(r.Uint64(), 20_000)
		b, err := Run(t.Context(), s, Backup{Name: "a", Stream: bytes.NewReader(p), Program: "test"})
		if err != nil {
			t.Fatal(err)
		}
		is.all = append(is.all, b.ID())
		if s.Replica.Rights().CanRead() {
			is.latest, is.newest = b.ID(), p
		}
	}
	s := m.begin(t)
	backup(s)
	s.Close()
	till := m.joinAs(t, entropy, "till", ledger.Append)
	s = till.begin(t)
	backup(s)
	s.Close()
	old := map[string]string{m.home.Dir: t.TempDir(), till.home.Dir: t.TempDir()}
	for _, device := range []interrupted{m, till} {
		if err := os.CopyFS(old[device.home.Dir], os.DirFS(device.home.Cache)); err != nil {
			t.Fatal(err)
		}
	}
	s = m.begin(t)
	if out, err := s.Charters.Change(t.Context(), entropy, charters.Change{Renew: true}); err != nil || !out.Done {
		t.Fatalf("%+v, %v", out, err)
	}
	backup(s)
	backup(s)
	first, err := s.Catalog.Resolve(t.Context(), is.all[0], catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	asked, err := s.Requests.Request(t.Context(), []catalog.Snapshot{first}, "no longer needed", entropy.OwnerKey())
	if err != nil || len(asked) != 1 {
		t.Fatalf("%+v, %v", asked, err)
	}
	now := s.Replica.Charter()
	is.request, is.charter = asked[0].Request.Hex(), now.CID()
	s.Close()
	for range *lies {
		device := m
		if r.IntN(4) == 0 {
			device = till
		}
		cache := []string{device.home.Cache, old[device.home.Dir], t.TempDir()}[r.IntN(3)]
		device.home.Cache = t.TempDir()
		if err := os.CopyFS(device.home.Cache, os.DirFS(cache)); err != nil {
			t.Fatal(err)
		}
		if r.IntN(3) == 0 {
			tamper(t, r, device.home.Cache)
		}
		s, err := vault.Open(t.Context(), device.home, "shop", local.Options{})
		if err != nil {
			t.Fatal(err)
		}
		seed := r.Uint64()
		m.meets(t, s, now.Members[r.IntN(4)], func(member *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
			return inventor{member, key, new(sync.Mutex), rand.New(rand.NewPCG(seed, 0))}
		})
		if _, err := s.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
		adds := !s.Replica.Rights().CanRead()
		if !adds {
			is.believed(t, s)
		}
		if adds || r.IntN(3) == 0 {
			backup(s)
		}
		s.Close()
	}
	s = m.begin(t) // all members speak the truth again
	is.believed(t, s)
}

// believed holds what a session says against the truth.
func (is truth) believed(t *testing.T, s *vault.Session) {
	t.Helper()
	if s.Replica.Charter().CID() != is.charter {
		t.Errorf("charter %d is in force", s.Replica.Charter().Number)
	}
	all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{})
	var ids []string
	for _, one := range all {
		ids = append(ids, one.ID())
	}
	if err != nil || !slices.Equal(ids, is.all) {
		t.Errorf("snapshots %.8s, not %.8s: %v", ids, is.all, err)
	}
	cases, err := s.Requests.Cases(t.Context())
	if err != nil || len(cases) != 1 || cases[0].ID() != is.request || cases[0].State != ledger.StatePassed {
		t.Errorf("requests %+v, %v", cases, err)
	}
	latest, err := s.Catalog.Resolve(t.Context(), catalog.Latest, catalog.Filter{})
	if err != nil || latest.ID() != is.latest {
		t.Fatalf("latest is %.8s: %v", latest.ID(), err)
	}
	for _, snap := range all {
		v, err := s.Catalog.Read(t.Context(), snap, nil)
		if err != nil {
			t.Fatal(err)
		}
		var got bytes.Buffer
		err = snapshot.Dump(t.Context(), v, snap.Info.Root, "/a", &got)
		v.Close()
		if err != nil || got.Len() != len(is.newest) || snap.ID() == is.latest && !bytes.Equal(got.Bytes(), is.newest) {
			t.Errorf("snapshot %.8s has other bytes: %v", snap.ID(), err)
		}
	}
}
