package offline

import (
	"context"
	"errors"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// entry is one that its lane's key has signed.
type entry struct {
	ledger.Entry
	certified bool
	attempt   int64
	time      time.Time // of the certificate, or else by the device's clock
	void      bool      // a change of charter has left it out, or it is of another branch

	meta   ident.CID          // the metadata segment; zero if no volume has the body
	info   *snapshot.Snapshot // nil if it cannot be opened
	signed ident.CID          // of info
	closed error              // why not

	refs       ledger.Raw // the body's reference set
	metaNumber int64      // of the metadata segment in its lane
}

// isHold reports whether the entry only takes a height in its lane: it has no snapshot, and needs no body.
func (e *entry) isHold() bool { return e.Kind == ledger.KindHold }

// device is what is known of a lane.
type device struct {
	name    string
	issued  int64 // of the grant that names it
	known   bool  // it belongs to the vault
	revoked bool
	unnamed bool // by any grant or certificate: it has only shown the key of the chunk IDs

	wroteBuckets bool // one of its grants allows that
}

func (v *Vault) device(lane ident.PublicKey) *device {
	if v.devices[lane] == nil {
		v.devices[lane] = &device{name: lane.Short()}
	}
	return v.devices[lane]
}

func (v *Vault) knows(lane ident.PublicKey) bool {
	return v.devices[lane] != nil && v.devices[lane].known
}

// readEntries reads every entry from the first volumes that have its parts. Those without a certificate
// wait until the owner's lane has said which devices there are.
func (v *Vault) readEntries(ctx context.Context) {
	v.countLedgers()
	complete := map[ident.CID]bool{}
	rest := slices.DeleteFunc(v.digests("entry", ".cert"), func(id ident.CID) bool {
		if ctx.Err() != nil {
			return true
		}
		e, body := v.readEntry(id)
		complete[id] = e != nil && e.certified && (body != nil || e.isHold()) && v.take(e, body)
		return complete[id]
	})
	v.readRecent(ctx, complete)
	rest = slices.Compact(slices.SortedFunc(slices.Values(slices.AppendSeq(rest, maps.Keys(v.recent))), ident.CID.Compare))
	rest = slices.DeleteFunc(rest, func(id ident.CID) bool {
		e, body := v.readEntry(id)
		if e == nil {
			v.Findings.Damaged++
			v.damaged = append(v.damaged, id)
		}
		return e == nil || v.take(e, body)
	})
	v.Findings.Foreign += len(twice(rest, func(id ident.CID) bool { return ctx.Err() != nil || v.adoptUncertified(ctx, id) }))
}

// take reports whether an entry is the owner's or certified, and then takes it in.
func (v *Vault) take(e *entry, body []byte) bool {
	if e.certified {
		v.certified = append(v.certified, e)
	}
	switch {
	case e.Kind == ledger.KindMandate && !e.certified: // any key can sign one, so it says nothing
	case e.Lane == v.owner:
		v.unneeded[e.Prev] = true
		if v.begun.IsZero() || e.time.Before(v.begun) {
			v.begun = e.time
		}
		v.applyOwner(e, body)
	case e.certified:
		v.device(e.Lane).known = true
		v.adopt(e, body)
	default:
		return false
	}
	return true
}

// twice offers again what was refused: a later snapshot may have proved the device. It returns what is refused twice.
func twice(ids []ident.CID, take func(ident.CID) bool) []ident.CID {
	left := slices.DeleteFunc(slices.Clone(ids), take)
	if len(left) == len(ids) {
		return left
	}
	return slices.DeleteFunc(left, take)
}

func (v *Vault) countLedgers() {
	for _, volume := range v.cfg.Disks.Volumes {
		for range v.cfg.Disks.List(filepath.Join(volume.Ledger(v.ID), "charter")) {
			v.Findings.Ledgers++
			break
		}
	}
}

// readEntry collects an entry, its body and its certificate, each from any file that has it intact. The
// entry is nil if none has.
func (v *Vault) readEntry(id ident.CID) (e *entry, body []byte) {
	for l := range v.links(id) {
		if e == nil {
			if e = v.verifyEntry(id, l.Entry); e == nil {
				continue
			}
		}
		if body == nil && ident.SumDagCBOR(l.Body) == e.Body {
			body = l.Body
		}
		if v.certify(e, l.Cert); e.certified && body != nil {
			break
		}
	}
	return e, body
}

// links yields what the volumes have under an entry's name, unverified.
func (v *Vault) links(id ident.CID) iter.Seq[ledger.Link] {
	return func(yield func(ledger.Link) bool) {
		if l := v.recent[id]; l != nil && !yield(*l) {
			return
		}
		for _, name := range []string{id.Hex(), id.Hex() + ".cert"} {
			for p := range readings(v.cfg.Disks, v.ID, ledger.MaxLink, "entry", name) {
				if l, err := ledger.ParseLink(p); err == nil && !yield(l) {
					return
				}
			}
		}
	}
}

func (v *Vault) verifyEntry(id ident.CID, s ident.Signed) *entry {
	e, err := ledger.VerifyEntry(s)
	if err != nil || e.CID() != id || e.Vault != v.ID {
		return nil
	}
	return &entry{Entry: e, time: ledger.Time(e.Clock), void: errors.Is(v.charters.chain.Allows(e), ledger.ErrVoid)}
}

func (v *Vault) certify(e *entry, cert ledger.Raw) {
	ch, ok := v.charter(e.Charter)
	if e.certified || !ok || cert.IsZero() {
		return
	}
	if c, err := ledger.VerifyCertificate(cert, ch.Electorate(e.Entry)); err == nil && c.Certifies(e.Entry) == nil {
		e.certified, e.attempt, e.time = true, c.Attempt, c.Time()
	}
}

// applyOwner needs no certificate: the owner's signature says who the devices are.
func (v *Vault) applyOwner(e *entry, body []byte) {
	switch e.Kind {
	case ledger.KindEnrol:
		b, _ := ledger.ParseEnrolBody(body) // without a body there is no grant
		g, err := ledger.VerifyGrant(b.Grant, v.owner, v.ID)
		if err != nil {
			return
		}
		d := v.device(g.Device)
		if d.wroteBuckets = d.wroteBuckets || g.Rights.CanWriteBuckets(); g.Issued >= d.issued {
			d.name, d.issued, d.known = g.Name, g.Issued, true
		}
	case ledger.KindRevoke:
		if b, err := ledger.ParseRevokeBody(body); err == nil {
			v.device(b.Device).revoked = true
		}
	}
}

// adoptUncertified reports whether the entry is of one of the vault's devices.
func (v *Vault) adoptUncertified(ctx context.Context, id ident.CID) bool {
	e, body := v.readEntry(id)
	if e == nil {
		return false
	}
	if !v.knows(e.Lane) {
		v.open(e, body)
		if e.info == nil || !v.proveDevice(ctx, *e.info, e.meta) {
			return false
		}
	}
	v.adopt(e, body)
	return true
}

// adopt takes in an entry of one of the vault's devices.
func (v *Vault) adopt(e *entry, body []byte) {
	if e.Kind.OfDevice() {
		v.entries[e.CID()] = e
	}
	if e.Kind == ledger.KindSnapshot {
		v.bodies.add(e.CID(), v.open(e, body))
		v.signed[e.signed] = true
	}
}

// open returns an entry's segments, and decrypts its snapshot unless it is a certified bucket commit.
func (v *Vault) open(e *entry, body []byte) []ledger.Segment {
	b, err := ledger.ParseSnapshotBody(body)
	if err != nil {
		return nil
	}
	segments, err := b.ParseSegments()
	if err != nil {
		return nil
	}
	e.meta = segments[len(segments)-1].CID
	if e.certified && e.isBucketCommit() {
		return segments
	}
	first, _ := b.FirstNumber(e.Lane) // it only guides the choice of places
	e.refs, e.metaNumber = slices.Clone(b.Refs), first+int64(len(segments))-1
	info, name, err := v.unseal(b.Sealed, e.Lane)
	if e.closed = err; err == nil {
		e.info, e.signed = &info, name
	}
	return segments
}

// unseal returns the snapshot that a lane has signed, and its CID.
func (v *Vault) unseal(sealed []byte, lane ident.PublicKey) (snapshot.Snapshot, ident.CID, error) {
	signed, err := catalog.Unseal(sealed, v.ids)
	if err != nil {
		return snapshot.Snapshot{}, ident.CID{}, err
	}
	info, err := snapshot.VerifySnapshot(signed, lane, v.ID)
	return info, signed.CID(), err
}
