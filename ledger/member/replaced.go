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
// SPEC: A frozen member keeps the certificates of replaced heads, and restores one that the successor starts after.

func replacedKey(entry ident.CID) []byte { return slices.Concat([]byte(aboutReplaced), entry.Bytes()) }

// checkReplacer keeps a device from replacing its own head while the charter is frozen. It can collect
// any number of rival certificates beforehand. With one between each freeze and the votes, no successor
// would pass, and without one the device cannot be revoked. What another member holds is still fetched.
//
// SPEC: While frozen, a member does not let a device replace its own head by adopt (58).
func (t *taking) checkReplacer(x index) error {
	lane, ch := t.entry.Lane, t.vault.inForce()
	if t.adopted == nil || t.adopted.from != lane || lane == ch.Owner || !t.replaces() {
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
	return x.put(aboutBucket, replacedKey(head.CID()), l.Cert)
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
		v.store.cfg.Log.Warn("cannot restore the entry after which the new charter starts", "vault", v.id, "entry", start.Entry, "error", err)
		return 0, nil
	}
	err = errors.Join(t.keepLink(x), x.putCertified(t.entry, t.eff))
	return t.unfiled, err
}
