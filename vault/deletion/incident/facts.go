package incident

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/replica/releases"
)

// facts is a record whose every signature was verified. Nothing else is ever shown.
type facts struct {
	id        ident.CID // of the record
	chain     ledger.Chain
	changes   []entry // by which the second and later charters came into force
	owner     []entry
	grants    []grant
	cases     []request
	releases  []release
	snapshots map[ident.CID]entry
	standings []ledger.Standing
	seals     []ledger.Heads
	unheard   []ident.PublicKey
}

// attested is what a quorum has signed.
type attested struct {
	under     ledger.Charter
	operators []ident.PublicKey
	at        time.Time // the median of their clocks
}

type entry struct {
	ledger.Entry
	attested
}

type grant struct {
	ledger.Grant
	id ident.CID
}

type request struct {
	ledger.Request
	under    ledger.Charter
	next     ledger.Charter // zero unless it is the requested one, and in the record
	opinions []opinion
}

type opinion struct {
	ledger.Opinion
	stance ledger.Stance
	id     ident.CID
}

type release struct {
	ledger.Release
	attested
	undo *attested
}

var errTwice = errors.New("an original is there twice")

// establish verifies an encoded envelope.
func establish(originals []byte) (*facts, error) {
	var e envelope
	var r record
	if err := wire.DecodeVersion(originals, version, &e); err != nil {
		return nil, err
	}
	if err := wire.DecodeVersion(e.Record, version, &r); err != nil {
		return nil, err
	}
	chain, err := ledger.ParseChain(r.Charter, r.Successions)
	if err != nil {
		return nil, err
	}
	f := &facts{id: ident.SumDagCBOR(e.Record), chain: chain, snapshots: map[ident.CID]entry{}, unheard: r.Unheard}
	if err := f.addSeals(r.Sealers, e); err != nil {
		return nil, err
	}
	for _, add := range []func(record) error{f.addEntries, f.addGrants, f.addCases, f.addReleases, f.addStandings} {
		if err := add(r); err != nil {
			return nil, err
		}
	}
	return f, nil
}

func (f *facts) addSeals(sealers []ident.PublicKey, e envelope) error {
	if len(sealers) != len(e.Seals) {
		return fmt.Errorf("%d countersignatures instead of %d", len(e.Seals), len(sealers))
	}
	ch, nonce := f.chain.Current(), sealNonce(e.Record)
	for i, operator := range sealers {
		m, ok := ch.Member(operator)
		if !ok || slices.Contains(sealers[:i], operator) {
			return fmt.Errorf("countersignature %d: %w", i+1, ledger.ErrNotMember)
		}
		h, err := ledger.VerifyHeads(e.Seals[i], ch, m, nonce)
		if err != nil {
			return fmt.Errorf("the originals are not those that the members countersigned: %w", err)
		}
		f.seals = append(f.seals, h)
	}
	return nil
}

func (f *facts) addEntries(r record) (err error) {
	for _, l := range r.Successions {
		e, err := proveEntry(f.chain, l)
		if err != nil {
			return err
		}
		f.changes = append(f.changes, e)
	}
	for _, l := range r.Owner {
		if f.owner, err = extendOwner(f.chain, f.owner, l); err != nil {
			return err
		}
	}
	for _, l := range r.Snapshots {
		e, err := proveSnapshot(f.chain, l)
		if err != nil {
			return err
		}
		f.snapshots[e.CID()] = e
	}
	return nil
}

// proveEntry verifies a link, which must have a certificate.
func proveEntry(chain ledger.Chain, l ledger.Link) (entry, error) {
	e, cert, err := chain.Verify(l)
	if err != nil {
		return entry{}, err
	}
	if l.Cert.IsZero() {
		return entry{}, fmt.Errorf("entry %s: %w", e.CID(), ledger.ErrNoQuorum)
	}
	under, _ := chain.At(e.Charter)
	return entry{e, attested{under, cert.Voters(), cert.Time()}}, nil
}

func proveSnapshot(chain ledger.Chain, l ledger.Link) (entry, error) {
	e, err := proveEntry(chain, l)
	if err == nil && e.Kind != ledger.KindSnapshot {
		err = fmt.Errorf("entry %s: %w: not a snapshot", e.CID(), ledger.ErrMismatch)
	}
	return e, err
}

// extendOwner appends the next link of the owner's lane. After an error the lane is as it was.
func extendOwner(chain ledger.Chain, lane []entry, l ledger.Link) ([]entry, error) {
	e, err := proveEntry(chain, l)
	if err != nil {
		return lane, err
	}
	if n := len(lane); e.Lane != chain.First().Owner || e.Height != int64(n+1) || n > 0 && e.Prev != lane[n-1].CID() {
		return lane, fmt.Errorf("entry %s: %w: not the owner's next", e.CID(), ledger.ErrMismatch)
	}
	return append(lane, e), nil
}

func (f *facts) addGrants(r record) error {
	for _, s := range r.Grants {
		g, err := ledger.VerifyGrant(s, f.chain.First().Owner, f.chain.ID())
		if err != nil {
			return err
		}
		f.grants = append(f.grants, grant{g, s.CID()})
	}
	return nil
}

func (f *facts) addCases(r record) error {
	seen := map[ident.CID]bool{}
	for _, c := range r.Cases {
		k, err := proveCase(f.chain, c)
		if err != nil {
			return err
		}
		if seen[k.CID()] {
			return errTwice
		}
		seen[k.CID()], f.cases = true, append(f.cases, k)
	}
	return nil
}

func proveCase(chain ledger.Chain, c signedCase) (k request, err error) {
	if k.Request, err = ledger.VerifyRequest(c.Request, chain.ID()); err != nil {
		return k, err
	}
	var ok bool
	if k.under, ok = chain.At(k.Charter); !ok {
		return k, fmt.Errorf("request %s: %w", k.CID(), ledger.ErrCharter)
	}
	if !c.Successor.IsZero() {
		if k.next, err = ledger.VerifyNextCharter(c.Successor, k.under); err != nil || k.next.CID() != k.Successor {
			return k, errors.Join(fmt.Errorf("successor of request %s: %w", k.CID(), ledger.ErrMismatch), err)
		}
	}
	if err := k.addOpinions(ledger.Approve, c.Approvals); err != nil {
		return k, err
	}
	err = k.addOpinions(ledger.Veto, c.Vetoes)
	return k, err
}

func (k *request) addOpinions(stance ledger.Stance, list []ident.Signed) error {
	seen := map[ident.PublicKey]bool{}
	for _, s := range list {
		o, err := ledger.VerifyOpinion(s, stance, k.Request)
		if err != nil {
			return err
		}
		if seen[o.By] {
			return errTwice
		}
		seen[o.By], k.opinions = true, append(k.opinions, opinion{o, stance, s.CID()})
	}
	return nil
}

func (f *facts) addReleases(r record) error {
	set := releases.New("")
	for i, end := range r.Releases {
		if _, err := set.Add(end.Cert, end.Undo, f.chain.At); err != nil {
			return err
		}
		if len(set.Certs) != i+1 {
			return errTwice
		}
		one, err := readRelease(f.chain, end)
		if err != nil {
			return err
		}
		f.releases = append(f.releases, one)
	}
	return nil
}

// readRelease reads certificates that a releases.Set has verified.
func readRelease(chain ledger.Chain, end signedEnd) (r release, err error) {
	var cert ledger.ReleaseCertificate
	if err := wire.DecodeVersion(end.Cert, 1, &cert); err != nil {
		return r, err
	}
	if r.Release, err = ledger.ParseRelease(cert.Release); err != nil {
		return r, err
	}
	if r.attested, err = readWords(chain, r.Charter, cert.Consents); err != nil || end.Undo.IsZero() {
		return r, err
	}
	undo, err := ledger.ReadUndoCertificate(end.Undo)
	if err != nil {
		return r, err
	}
	words, err := readWords(chain, undo.Charter, undo.Undone)
	r.undo = &words
	return r, err
}

// readWords reads the verified consents, or undone statements, of a quorum.
func readWords(chain ledger.Chain, charter ident.CID, words []ident.Signed) (a attested, err error) {
	a.under, _ = chain.At(charter)
	for _, s := range words {
		var c ledger.Consent
		if err := wire.DecodeVersion(s.Object, 1, &c); err != nil {
			return a, err
		}
		a.operators = append(a.operators, c.Operator)
	}
	a.at = ledger.ReleaseCertificate{Consents: words}.Time()
	return a, nil
}

func (f *facts) addStandings(r record) error {
	ch, asked, seen := f.chain.Current(), lastOf(f.releases), map[ident.PublicKey]bool{}
	for _, s := range r.Standings {
		m, ok := ch.Member(s.Operator)
		if !ok || seen[s.Operator] {
			return fmt.Errorf("standing: %w", ledger.ErrNotMember)
		}
		st, err := ledger.VerifyStanding(s.Standing, ch, m, r.Nonce, asked)
		if err != nil {
			return err
		}
		seen[s.Operator], f.standings = true, append(f.standings, st)
	}
	return nil
}
