package member

import (
	"bytes"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// A successor may start after a head that is not final. Whoever withholds a certificate of a later
// attempt can replace that head once the successor has its votes. If all members forgot the start
// then, none could ever sign under the successor, not even heads.
//
// With a liar to hand such certificates out, no head stays for as long as the votes take. So a frozen
// member votes for a start that it merely keeps.
//
// SPEC: A frozen member keeps the certified rivals of each device's head, replaced or refused, and restores one that the successor starts after.

func replacedKey(entry ident.CID) []byte { return slices.Concat([]byte(aboutReplaced), entry.Bytes()) }

// checkReplacer keeps a device from replacing its own head while the charter is frozen. It can collect
// any number of rival certificates beforehand. With one between each freeze and the votes, no rescue
// would pass. What another member holds is still fetched.
//
// SPEC: While frozen, a member does not let a device replace its own head by adopt (58).
func (t *taking) checkReplacer(x index) error {
	lane, ch := t.entry.Lane, t.vault.inForce()
	if t.adopted == nil || t.adopted.from != lane || lane == ch.Owner || !t.replaces() || t.vault.isFollowed(lane, t.certificate.Entry) {
		return nil
	}
	return t.vault.checkThawed(x, ch.CID())
}

// keepReplaced keeps the certificate of a head that is about to be replaced, if the charter is frozen.
// The entry and its body stay anyway: see rollBack.
func (v *vault) keepReplaced(x index, head ledger.Entry) error {
	if ch := v.inForce(); head.Lane == ch.Owner || !x.frozen(ch.CID()) {
		return nil
	}
	rec, err := x.chained(head.CID().Bytes())
	if err != nil {
		return err
	}
	l, err := rec.link()
	if err != nil {
		return err
	}
	if x.keptAttempt(head.CID()) >= rec.Attempt {
		return nil
	}
	return x.put(aboutBucket, replacedKey(head.CID()), l.Cert)
}

// keptAttempt returns the attempt of the certificate that is kept of a rival; -1 for none.
func (x index) keptAttempt(entry ident.CID) int64 {
	attempt, _, err := ledger.KnownCertificate(x.get(aboutBucket, replacedKey(entry)))
	if err != nil {
		return -1
	}
	return attempt
}

// keepRefused keeps an adopted certificate that does not become the head's, if the charter is frozen. It changes
// nothing that this member reports.
func (t *taking) keepRefused() error {
	v, e, id := t.vault, t.adopted.entry, t.certificate.Entry
	var wanted, known bool
	judge := func(x index) error {
		ch := v.inForce()
		was, err := v.laneState(x, ch.CID(), e.Lane)
		wanted = e.Charter == ch.CID() && x.frozen(e.Charter) && e.Lane != ch.Owner &&
			e.Height == was.Height && e.Prev == was.Prev && (id != was.Entry || t.certificate.Attempt > was.Attempt) &&
			x.keptAttempt(id) < t.certificate.Attempt
		known = x.get(entriesBucket, id.Bytes()) != nil
		return err
	}
	if err := v.read(judge); err != nil || !wanted {
		return err
	}
	keep := func(size int64) error {
		return v.change(judge, func(x index) error {
			if !wanted {
				return nil
			}
			x.paidBy(t.payer)
			if !known {
				before, _, err := x.entry(e.Prev)
				if err != nil || size == 0 { // its record was dropped meanwhile, and its file too
					return err
				}
				rec := record{Count: before.Count + int64(len(t.adopted.eff.Segments)), Size: size, Seen: v.store.firstSight()}
				if err := x.putLink(e, ledger.Link{Entry: t.adopted.link.Entry, Body: t.adopted.link.Body}, t.adopted.eff, rec); err != nil {
					return err
				}
			}
			return x.put(aboutBucket, replacedKey(id), t.cert)
		})
	}
	if known {
		return keep(0)
	}
	return v.withFile(id, t.payer, t.adopted.link, keep)
}

// Keeps implements ledger.SuccessionView. The attempt of a start is only a member's claim, so the
// certificate has to bear it out. One above MaxAttempt may be older than the final entry's.
func (v *view) Keeps(start ledger.LaneStart) bool {
	if kept := v.keptAttempt(start.Entry); kept < start.Attempt || kept > ledger.MaxAttempt {
		return false
	}
	rec, known, err := v.index.entry(start.Entry)
	if v.failed(err) || !known || rec.Lane != start.Lane || rec.Height != start.Height {
		return false
	}
	height, _, err := v.index.head(start.Lane)
	return !v.failed(err) && height == start.Height
}

// dropRivals forgets the kept certificates, and those of their entries that are no start.
func (x index) dropRivals() error {
	prefix := []byte(aboutReplaced)
	c := x.bucket(aboutBucket).Cursor()
	for k, _ := c.Seek(prefix); bytes.HasPrefix(k, prefix); k, _ = c.Next() {
		id, err := ident.CIDFromBytes(k[len(prefix):])
		if err == nil {
			err = x.eraseUncertified(id)
		}
		if err != nil {
			return err
		}
	}
	return dropPrefix(x.bucket(aboutBucket), prefix)
}

// restoreStart makes a replaced start the head again, after what replaced it was taken back. It returns
// how many more certified entries are not among the files.
func (v *vault) restoreStart(x index, start ledger.LaneStart) (unfiled int, err error) {
	cert := bytes.Clone(x.get(aboutBucket, replacedKey(start.Entry)))
	if cert == nil {
		return 0, nil
	}
	rec, known, err := x.entry(start.Entry)
	if err != nil || !known || rec.Certified {
		return 0, err
	}
	t := &taking{vault: v, cert: cert, whole: true}
	if t.entry, err = rec.parsed(); err != nil {
		return 0, err
	}
	if _, head, err := x.head(start.Lane); err != nil || head != t.entry.Prev {
		return 0, err
	}
	t.certificate.Entry = start.Entry
	if t.now.Attempt, _, err = ledger.KnownCertificate(cert); err != nil {
		return 0, err
	}
	body, err := v.bodyOf(x, start.Entry)
	if err == nil {
		t.eff, err = ledger.ReadEffect(v.inForce(), t.entry, body)
	}
	if err != nil { // the other members have it too
		v.store.cfg.Log.Warn("cannot restore the entry after which the new rule set starts", "vault", v.id, "entry", start.Entry, "error", err)
		return 0, nil
	}
	err = errors.Join(t.keepLink(x), x.putCertified(t.entry, t.eff), v.refuteBeyond(x, t.entry), v.refute(x, t.entry))
	return t.unfiled, err
}
