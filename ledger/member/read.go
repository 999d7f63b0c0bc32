package member

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Charters returns a vault's charters, from the first to the newest.
func (s *Store) Charters(vault ident.CID) ([]ident.Signed, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	return v.chain().Charters(), nil
}

// Charter returns the charter in force of a vault, as Charters verified it.
func (s *Store) Charter(vault ident.CID) (ledger.Charter, error) {
	v, err := s.vault(vault)
	if err != nil {
		return ledger.Charter{}, err
	}
	return v.inForce(), nil
}

// Vaults returns the first charters of the vaults whose owner has an ID, MaxOwned at most. A thief of
// the words can add any number, with IDs and dates of his choice.
//
// SPEC: the 16 that the member accepted first
func (s *Store) Vaults(owner [ident.HashSize]byte) []ident.Signed {
	var owned []*vault
	accepted, written := map[*vault]int64{}, map[*vault]time.Time{}
	for _, id := range s.All() {
		v, err := s.vault(id)
		if err != nil || v.inForce().Owner.ID() != owner {
			continue
		}
		owned = append(owned, v)
		_ = v.read(func(x index) error { // one that cannot be read is named all the same
			accepted[v] = x.number(aboutAccepted)
			return nil
		})
		if info, err := os.Stat(v.dirs.charterPath(1)); err == nil && accepted[v] == 0 { // lost in a rebuild
			written[v] = info.ModTime()
		}
	}
	slices.SortStableFunc(owned, func(a, b *vault) int {
		return cmp.Or(cmp.Compare(accepted[a], accepted[b]), written[a].Compare(written[b]))
	})
	var out []ident.Signed
	for _, v := range owned[:min(len(owned), MaxOwned)] {
		out = append(out, v.signed)
	}
	return out
}

// Links returns the encoded links of a lane's certified entries from a height on,
// without bodies. They are at most as many as asked for, MaxLinks, and MaxLinkBytes
// long together; none means that there are no more.
func (s *Store) Links(vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	var links [][]byte
	err = v.read(func(x index) error {
		total := 0
		c := x.bucket(chainBucket).Cursor()
		for k, id := c.Seek(chainKey(lane, max(from, 1))); k != nil && bytes.HasPrefix(k, lane.Bytes()); k, id = c.Next() {
			rec, err := x.chained(id)
			if err != nil {
				return err
			}
			link, err := rec.encodedLink()
			if err != nil {
				return err
			}
			total += len(link)
			if len(links) >= min(limit, MaxLinks) || len(links) > 0 && total > MaxLinkBytes {
				return nil
			}
			links = append(links, link)
		}
		return nil
	})
	if err != nil || lane != v.inForce().Owner {
		return links, err
	}
	return links, v.acknowledge(links)
}

// chained returns the record of an entry in a chain.
func (x index) chained(id []byte) (record, error) {
	c, err := ident.CIDFromBytes(id)
	if err != nil {
		return record{}, err
	}
	rec, ok, err := x.certified(c)
	if err == nil && !ok {
		err = fmt.Errorf("entry %s: %w", c, ErrCorrupt)
	}
	return rec, err
}

// Entry returns an entry without its body: certified, or one that this member has
// voted for. A rival that it keeps has its certificate too.
func (s *Store) Entry(vault, entry ident.CID) (ledger.Link, error) {
	v, err := s.vault(vault)
	if err != nil {
		return ledger.Link{}, err
	}
	var l ledger.Link
	err = v.read(func(x index) error {
		rec, ok, err := x.entry(entry)
		if err == nil && !ok {
			err = fmt.Errorf("%w: %s", ErrUnknownEntry, entry)
		}
		if err == nil {
			l, err = rec.link()
		}
		if err == nil {
			l.Cert = x.latestCertificate(entry, rec, l.Cert)
		}
		return err
	})
	return v.withAcks(l), err
}

// Link returns an entry with its body, and its certificate if there is one. What is
// returned has been verified.
func (s *Store) Link(vault, entry ident.CID) (ledger.Link, error) {
	l, err := s.Entry(vault, entry)
	if err != nil {
		return ledger.Link{}, err
	}
	v, err := s.vault(vault)
	if err != nil {
		return ledger.Link{}, err
	}
	whole, _, err := v.readEntry(entry)
	if err != nil {
		return ledger.Link{}, err
	}
	whole.Cert, whole.Acks = l.Cert, l.Acks
	return whole, nil
}

// Body returns the body with a CID, as an entry names it. What is returned has that
// CID.
func (s *Store) Body(vault, body ident.CID) ([]byte, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	var entry ident.CID
	err = v.read(func(x index) error {
		p := x.get(bodiesBucket, body.Bytes())
		if p == nil {
			return fmt.Errorf("body %s: %w", body, ErrUnknownEntry)
		}
		var err error
		entry, err = ident.CIDFromBytes(p)
		return err
	})
	if err != nil {
		return nil, err
	}
	l, e, err := v.readEntry(entry)
	if err == nil && e.Body != body {
		err = fmt.Errorf("body %s: %w", body, ErrCorrupt)
	}
	if err != nil {
		return nil, err
	}
	return l.Body, nil
}

// IsOwnersBody reports whether a body is that of a certified entry in the owner's lane. It is false
// when that cannot be found out.
func (s *Store) IsOwnersBody(vault, body ident.CID) bool {
	v, err := s.vault(vault)
	if err != nil {
		return false
	}
	var rec record
	err = v.read(func(x index) (err error) {
		rec, err = x.chained(x.get(bodiesBucket, body.Bytes()))
		return err
	})
	return err == nil && rec.Lane == v.inForce().Owner
}

// readEntry returns an entry with its body, from the database or from its file.
// Whatever is not what the name says, by digest and signature, is ErrCorrupt.
func (v *vault) readEntry(id ident.CID) (ledger.Link, ledger.Entry, error) {
	l, held, err := v.heldEntry(id)
	if err != nil {
		return ledger.Link{}, ledger.Entry{}, err
	}
	if !held {
		return v.dirs.readEntry(id, v.chain())
	}
	l.Cert = nil
	e, _, err := v.chain().Verify(l)
	if err == nil && e.CID() != id {
		err = fmt.Errorf("it is entry %s", e.CID())
	}
	if err != nil {
		return ledger.Link{}, ledger.Entry{}, fmt.Errorf("entry %s: %w: %w", id, ErrCorrupt, err)
	}
	return l, e, nil
}

// heldEntry returns an entry whose body is in the database.
func (v *vault) heldEntry(id ident.CID) (l ledger.Link, held bool, err error) {
	err = v.read(func(x index) error {
		p := x.get(heldBucket, id.Bytes())
		if p == nil {
			return nil
		}
		rec, ok, err := x.entry(id)
		if err == nil && !ok {
			err = fmt.Errorf("entry %s: %w", id, ErrCorrupt)
		}
		if err != nil {
			return err
		}
		l, err = rec.link()
		l.Body, held = slices.Clone(p), true
		return err
	})
	return l, held, err
}

// Brought returns the segments that an entry introduces, by the body that was checked
// when it came.
func (s *Store) Brought(vault, entry ident.CID) ([]ident.CID, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	return v.brought(entry)
}

func (v *vault) brought(entry ident.CID) ([]ident.CID, error) {
	l, held, err := v.heldEntry(entry)
	if err == nil && !held {
		l, _, err = v.dirs.readEntry(entry, v.chain())
	}
	if err != nil {
		return nil, err
	}
	b, err := ledger.ParseSnapshotBody(l.Body)
	if err != nil {
		return nil, nil // another kind: it brings none
	}
	out := make([]ident.CID, len(b.Segments))
	for i, n := range b.Segments {
		out[i] = ident.SumDagCBOR(n.Descriptor)
	}
	return out, nil
}

// Grant returns the newest grant of a device that is enrolled and not revoked.
// Whether it has expired is the caller's question.
func (s *Store) Grant(vault ident.CID, device ident.PublicKey) (ledger.Grant, bool) {
	v, err := s.vault(vault)
	if err != nil {
		return ledger.Grant{}, false
	}
	var stored []byte
	err = v.read(func(x index) error {
		if !x.revoked(device) {
			stored = bytes.Clone(x.get(grantsBucket, device.Bytes()))
		}
		return nil
	})
	if err != nil || stored == nil {
		return ledger.Grant{}, false
	}
	g, err := s.grants.verify(stored, v.inForce())
	return g, err == nil
}

// Revoked reports whether a device has lost its rights. It is true also when that
// cannot be found out.
func (s *Store) Revoked(vault ident.CID, device ident.PublicKey) bool {
	v, err := s.vault(vault)
	if err != nil {
		return false
	}
	revoked := true
	err = v.read(func(x index) error {
		revoked = x.revoked(device)
		return nil
	})
	return err != nil || revoked
}

// Introduction says where a segment comes from.
type Introduction struct {
	State      ledger.State
	Lane       ident.PublicKey
	Entry      ident.CID
	Number     int64  // in its lane
	Descriptor []byte // nil if the copy here is damaged
}

// Introduced returns what is known of a segment; the zero value if nothing is. It
// costs the same however many segments there are.
func (s *Store) Introduced(vault, segment ident.CID) (Introduction, error) {
	v, err := s.vault(vault)
	if err != nil {
		return Introduction{}, err
	}
	var out Introduction
	err = v.read(func(x index) error {
		state, lane, err := x.state(segment)
		if err != nil || state == ledger.SegmentUnknown {
			return err
		}
		in, _, err := x.introduction(segment)
		out = Introduction{State: state, Lane: lane, Entry: in.entry, Number: in.number}
		if ident.SumDagCBOR(in.descriptor) == segment { // holders and writers are judged by it
			out.Descriptor = slices.Clone(in.descriptor)
		}
		return err
	})
	return out, err
}
