package member_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// padded adds an unknown key with so many bytes, 64 KiB at least, to an encoded structure.
func padded(p []byte, size int) []byte {
	p = ledgertest.Nested(p, 2)
	return slices.Concat(p[:len(p)-1], binary.BigEndian.AppendUint32([]byte{0x5a}, uint32(size)), make([]byte, size))
}

// withQuota enrols a device with a quota, or gives it another one.
func (w *world) withQuota(l *ledgertest.Lane, quota int64) {
	g := must(ledger.ReadGrant(w.vault.Grant(l.Key, ledger.Append)))
	g.Quota = quota
	w.run(w.owner, w.owner.Enrol(must(ledger.SignGrant(w.vault.Owner, g))))
}

// Holders charge a device only for shards. Its entries, which stay for ever, must not escape the quota.
func TestEntriesStayWithinTheQuota(t *testing.T) {
	t.Parallel()
	w := newNarrow(t, func(c *member.Config) { c.MaxDrafts = 512 << 10 })
	stolen, honest := w.vault.Lane(ledgertest.Key("stolen")), w.vault.Lane(ledgertest.Key("honest"))
	w.withQuota(stolen, 1<<20)
	w.withQuota(honest, 1)
	for i := range 3 {
		w.run(stolen, large(stolen, fmt.Sprint(i)))
	}
	more := large(stolen, "more")
	_, err := w.propose(0, more)
	wantErr(t, err, ledger.ErrTooLarge)
	w.run(honest, honest.Snapshot("honest", 1))
	w.withQuota(stolen, 2<<20)
	w.run(stolen, more)
}

// A device without a quota leaves room on the disk for the others, and for its revocation.
func TestOneDeviceFillsNoDisk(t *testing.T) {
	t.Parallel()
	const disk = 3 << 20
	w := newNarrow(t, func(c *member.Config) {
		entries := filepath.Join(c.Dir, ledgertest.NewVault("member", 4).ID().Hex(), "entry")
		c.Free = func() int64 { return disk - filesIn(entries) }
	})
	honest, stolen := w.device("honest"), w.device("stolen")
	for added := 0; ; added++ {
		s := large(stolen, fmt.Sprint(added))
		if _, err := w.propose(0, s); err != nil {
			wantErr(t, err, ledger.ErrTooLarge)
			break
		}
		if (added+1)*len(s.Body) > disk {
			t.Fatal("the disk is full")
		}
		w.run(stolen, s, 0, 1, 2)
	}
	w.run(honest, honest.Snapshot("honest", 1))
	w.run(w.owner, w.owner.Revoke(stolen.Key.Public()))
}

// A certificate comes after the votes, so no limit could refuse it.
func TestPaddingOfCertificatesIsNotKept(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	s := w.device("stolen").Snapshot("one", 1)
	link := w.vault.LinkOf(s, 0, 0, 1, 2)
	plain := link.Cert
	link.Cert = padded(plain, 200<<10)
	must(w.propose(0, s))
	must(w.stores[0].Certify(w.id(), link.Cert))
	mustNot(t, w.stores[3].Adopt(w.id(), ident.PublicKey{}, link))
	for _, i := range []int{0, 3} {
		if got := must(w.stores[i].Entry(w.id(), s.Entry.CID())).Cert; !bytes.Equal(got, plain) {
			t.Errorf("member %d keeps a certificate of %d bytes", i, len(got))
		}
	}
}

// A holder may sign again for each of its shards, and every member and device fetches those receipts.
func TestPaddedReceiptsAreRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("laptop")
	one := lane.Finish(spare(lane, "one", 1))
	w.run(lane, one)
	holder, plain := w.vault.Members[3], w.moved(3, 0, shard(one, 0, 0))
	receipt := holder.Vote.Sign(ledger.LabelReceipt, w.id(), padded(plain.Object, 64<<10))
	wantErr(t, w.stores[0].AddPlacement(w.id(), receipt, holder.Certificate, everyRow), ledger.ErrTooLarge)
	wantErr(t, tell(w.stores[0], w.vault, receipt, holder.Certificate), ledger.ErrTooLarge)
	mustNot(t, w.stores[0].AddPlacement(w.id(), plain, holder.Certificate, everyRow))
}

// Any former device can sign a void request, whose successor no member verifies. A liar shows it in a case of
// the largest size, and an honest member's view of that case is a few bytes longer.
func TestLargestCaseHidesNoRequest(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	one := c.add("one", 1)
	r := c.vault.DraftRequest(ledger.RequestCharter)
	c.renew()
	open := c.ask(ledger.RequestRelease, one)
	encode := func(size int) []byte {
		junk := ident.Signed{Object: make([]byte, size)}
		r.Successor = junk.CID()
		return must(ledger.Case{Request: must(ledger.SignRequest(c.lane.Key, r)), Successor: junk}.Encode())
	}
	const some = 64 << 10
	shown := must(ledger.ParseCase(encode(ledger.MaxCase - len(encode(some)) + some)))
	wantErr(t, c.stores[0].AdoptCase(c.id(), shown), ledger.ErrTooLarge)
	member.PutCase(t, c.stores[1], c.id(), shown, ledger.Millis(c.now())) // as earlier versions did
	c.wantState(open, ledger.StateRequested)
}

// undoneRelease returns the certificates of a release and of its undo, which no member has yet.
func (c *court) undoneRelease() (id ident.CID, cert, undo []byte) {
	one := c.add("one", 1)
	release := c.vault.Release(c.ask(ledger.RequestRelease, one), one.Segments()...)
	id = ident.SumDagCBOR(release)
	cert, _, err := ledger.NewReleaseCertificate(release, c.vault.Consents(release, 3), c.vault.Charter)
	mustNot(c.t, err)
	undo, _, err = ledger.NewUndoCertificate(id, c.vault.Undone(id, 3), c.vault.Charter)
	mustNot(c.t, err)
	return id, cert, undo
}

// wantReleased wants member 0 to list exactly these certificates.
func (c *court) wantReleased(cert, undo []byte) {
	c.t.Helper()
	list, err := c.stores[0].Released(c.id(), 1, 10)
	if err != nil || len(list) != 1 || !bytes.Equal(list[0].Cert, cert) || !bytes.Equal(list[0].Undo, undo) {
		c.t.Fatalf("%d releases, or other certificates: %v", len(list), err)
	}
}

func TestPaddingOfReleasesIsNotKept(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	_, cert, undo := c.undoneRelease()
	mustNot(t, c.stores[0].Release(c.id(), padded(cert, 200<<10)))
	mustNot(t, c.stores[0].Undone(c.id(), padded(undo, 200<<10)))
	c.wantReleased(cert, undo)
}

// Any device or operator may ask for consents while a request has passed, and they stay for ever.
func TestPaddedReleaseGetsNoConsent(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	request := c.ask(ledger.RequestRelease, c.add("one", 1))
	c.opine(ledger.Approve, request, 0, 1)
	_, err := c.consent(0, padded(c.vault.Release(request), 200<<10))
	wantErr(t, err, ledger.ErrTooLarge)
}

func TestDamagedReleaseIsRepaired(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	id, cert, undo := c.undoneRelease()
	path := filepath.Join(c.dirs[0], c.id().Hex(), "release", id.Hex())
	for _, spoil := range []func(string){
		func(string) {},
		func(path string) { damage(t, path) },
		func(path string) { mustNot(t, os.Remove(path)) },
	} {
		spoil(path)
		spoil(path + ".undo")
		mustNot(t, c.stores[0].Release(c.id(), cert))
		mustNot(t, c.stores[0].Undone(c.id(), undo))
		c.wantReleased(cert, undo)
	}
}
