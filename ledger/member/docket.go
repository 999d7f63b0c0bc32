package member

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// Request keeps a request, and with one of kind charter its signed successor. What is
// known already is kept as it is. It is on the disk when Request returns nil. A new one is
// ledger.ErrClockDoubt while the clock is in doubt.
func (s *Store) Request(vault ident.CID, request, successor ident.Signed) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	r, err := ledger.VerifyRequest(request, v.id)
	if err == nil {
		successor, err = successorOf(r, successor)
	}
	if err != nil {
		return err
	}
	v.releasing.Lock()
	defer v.releasing.Unlock()
	now := s.cfg.Now()
	known := false
	err = v.read(func(x index) error {
		known = x.get(casesBucket, r.CID().Bytes()) != nil
		if known {
			return nil
		}
		if err := s.checkClock(); err != nil {
			return err
		}
		return v.checkRequest(x, r, successor, now)
	})
	if err != nil || known {
		return err
	}
	by := payer{forRequests, r.By}
	if err := v.dirs.paidBy(by).writeRequest(request, successor); err != nil {
		return fmt.Errorf("keep request: %w", err)
	}
	rec := caseRecord{Request: request, Successor: successor, First: ledger.Millis(now)}
	err = v.write(func(x index) error {
		x.paidBy(by)
		return errors.Join(x.putCase(rec), x.forget(r.CID()))
	})
	if err != nil {
		return fmt.Errorf("keep request: %w", err)
	}
	return v.prune(now, r.CID())
}

// successorOf returns what is kept as the successor of a request: the charter that it names,
// and none for a request of another kind. Who hands over a request has not always signed it,
// and one that does not fit its successor could not be read again.
func successorOf(r ledger.Request, successor ident.Signed) (ident.Signed, error) {
	if r.Kind != ledger.RequestCharter {
		return ident.Signed{}, nil
	}
	if successor.CID() != r.Successor {
		return ident.Signed{}, fmt.Errorf("request: %w: successor %s", ledger.ErrMismatch, successor.CID())
	}
	// That of a void request is not verified, and may come in a case that has no room for this member's view.
	if len(successor.Object) > ledger.MaxCharter {
		return ident.Signed{}, fmt.Errorf("request: %w: successor of %d bytes", ledger.ErrTooLarge, len(successor.Object))
	}
	return successor, nil
}

// checkRequest decides whether a request is taken. One that a certified release names
// is, however old: that is how a member catches up.
func (v *vault) checkRequest(x index, r ledger.Request, successor ident.Signed, now time.Time) error {
	stand, undone, err := x.releasesOf(r.CID())
	if err != nil || len(stand)+len(undone) > 0 {
		return err
	}
	ch := v.inForce()
	if r.Charter != ch.CID() {
		return v.checkPastRequest(x, r)
	}
	known := &view{index: x, charter: ch}
	if err := ledger.CheckAsker(known, r, now); err != nil || known.err != nil {
		return errors.Join(err, known.err)
	}
	switch clock := ledger.Time(r.Clock); {
	case clock.After(now.Add(ledger.ClockSkew)):
		return fmt.Errorf("%w: its clock is ahead of this member's", ledger.ErrSettled)
	case now.After(clock.Add(ledger.RequestLife)):
		return fmt.Errorf("%w: it is too old", ledger.ErrSettled)
	}
	if r.Kind == ledger.RequestCharter {
		next, err := ledger.VerifyNextCharter(successor, ch)
		if err == nil {
			err = ledger.CheckVoteKeys(ch, next, now)
		}
		if err == nil {
			err = ledger.CheckGuardiansRead(ch, next, v.viewOf(x).Confirmed)
		}
		if err == nil && r.Rescues() {
			err = ledger.CheckRescueRequest(ch, r, next, now)
		}
		if err != nil {
			return err
		}
	}
	return v.checkRoom(x, r.By, now)
}

// checkPastRequest decides whether a request of an earlier charter is taken. It is void,
// and is kept for a while because its release may come: that is judged by its targets.
func (v *vault) checkPastRequest(x index, r ledger.Request) error {
	ch, err := v.charterOf(r.Charter)
	if err == nil && r.By != ch.Owner && x.get(grantsBucket, r.By.Bytes()) == nil {
		err = fmt.Errorf("%w: %s never was a device of the vault", ledger.ErrForbidden, r.By)
	}
	return err
}

// Opine keeps an approval or a veto of a request that is known here: the first one of
// each key. It is on the disk when Opine returns nil. While the clock is in doubt a veto is kept,
// and a new approval is ledger.ErrClockDoubt.
func (s *Store) Opine(vault ident.CID, stance ledger.Stance, opinion ident.Signed) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	about, err := ledger.ReadOpinion(opinion, stance)
	if err != nil {
		return err
	}
	v.releasing.Lock()
	defer v.releasing.Unlock()
	now := s.cfg.Now()
	known := false
	var key []byte
	by := payer{use: forRequests}
	if stance == ledger.Veto {
		by.use = forObjecting
	}
	err = v.read(func(x index) error {
		c, err := x.gather(about.Request)
		if err != nil {
			return err
		}
		o, err := ledger.VerifyOpinion(opinion, stance, c.Asked())
		if err != nil {
			return err
		}
		key, by.signer = opinionKey(about.Request, stance, o.By), o.By
		known = x.get(opinionsBucket, key) != nil
		if known {
			return nil
		}
		if err := s.checkClock(); err != nil && stance == ledger.Approve {
			return err
		}
		return v.checkOpinion(x, c, stance, o, now)
	})
	if err != nil || known {
		return err
	}
	if err = v.dirs.paidBy(by).writeOpinion(stance, opinion); err == nil {
		err = v.write(func(x index) error {
			x.paidBy(by)
			return v.opine(x, about.Request, key, opinion)
		})
	}
	if err != nil && stance == ledger.Veto {
		err = errors.Join(err, v.noteVeto(about.Request, by.signer))
	}
	if err != nil {
		return fmt.Errorf("keep opinion: %w", err)
	}
	return nil
}

// finalVetoes is how many vetoes nothing can override.
const finalVetoes = 2

// noteVeto remembers the signer of a valid veto that could not be stored. A consent needs less space,
// and would follow otherwise.
//
// SPEC: A member without space for a veto refuses it, but treats the request as vetoed
func (v *vault) noteVeto(request ident.CID, by ident.PublicKey) error {
	return v.upkeep(func(x index) error {
		rec, err := x.caseOf(request)
		if err != nil || len(rec.Unkept) >= finalVetoes || slices.Contains(rec.Unkept, by) {
			return err
		}
		rec.Unkept = append(rec.Unkept, by)
		return x.putCase(rec)
	})
}

func (v *vault) checkOpinion(x index, c ledger.Case, stance ledger.Stance, o ledger.Opinion, now time.Time) error {
	if c.Asked().Charter != v.inForce().CID() {
		return fmt.Errorf("%w: another rule set is in force", ledger.ErrSettled)
	}
	known := &view{index: x, charter: v.inForce()}
	if err := c.Asked().CheckVoice(known, stance, o.By, now); err != nil || known.err != nil {
		return errors.Join(err, known.err)
	}
	if stance == ledger.Veto {
		if err := c.CheckVetoer(known.charter, o.By); err != nil {
			return err
		}
	}
	return roomForOpinion(c, stance)
}

// roomForOpinion holds how many opinions a request gets, of each stance by itself: approvals
// take no veto's place.
func roomForOpinion(c ledger.Case, stance ledger.Stance) error {
	if len(opinionsOf(c)[stance]) >= ledger.MaxOpinions {
		return fmt.Errorf("%w: opinions", ErrFull)
	}
	return nil
}

// opine writes an opinion down, and when there were first enough of them.
func (v *vault) opine(x index, request ident.CID, key []byte, opinion ident.Signed) error {
	p, err := wire.Encode(opinion)
	if err != nil {
		return err
	}
	ended := v.isEndedChange(x, request)
	if err := errors.Join(x.noteAmended(opinionsBucket, key), x.put(opinionsBucket, key, p)); err != nil {
		return err
	}
	c, err := x.gather(request)
	if err != nil || len(v.inForce().Guardians) == 0 || !c.ApprovedBy(v.inForce()) {
		return err
	}
	if c.Approved != 0 && !ended {
		return nil
	}
	rec, err := x.caseOf(request)
	if err != nil {
		return err
	}
	if rec.Approved = max(rec.Approved, v.store.firstSight()); rec.Approved == undated {
		err = x.putNumber(aboutUndated, 1) // see dateCases
	}
	return errors.Join(err, x.putCase(rec))
}

// isEndedChange reports whether a request for a charter may have ended. An opinion can open it again by
// completing an override, so the time before must not count as its wait. An error must not cost a veto.
//
// SPEC: An opinion that arrives while the request is vetoed or expired restarts these 90 days.
// So does a veto while the clock is in doubt, from when it is trusted.
func (v *vault) isEndedChange(x index, request ident.CID) bool {
	c, err := x.gather(request)
	if err != nil || c.Asked().Kind != ledger.RequestCharter {
		return false
	}
	if v.store.cfg.Doubt() != nil {
		return true
	}
	state, _, err := v.shownState(x, c)
	return err != nil || !state.Open()
}

// AdoptCase takes in what another member says of a request: how a member that was away
// catches up. Releases come first, so that an old request is known by its certificate.
// What is not taken of the opinions is no error: they may be of another time.
func (s *Store) AdoptCase(vault ident.CID, c ledger.Case) error {
	if err := s.Request(vault, c.Request, c.Successor); err != nil {
		return err
	}
	for stance, list := range opinionsOf(c) {
		for _, o := range list {
			if err := s.Opine(vault, stance, o); err != nil {
				s.cfg.Log.Debug("approval or veto rejected", "vault", vault, "error", err)
			}
		}
	}
	return nil
}

const (
	// MaxCases is how many cases are returned at once.
	MaxCases = 256
	// MaxCaseBytes is how long they are together, if there is more than one.
	MaxCaseBytes = 8 << 20
	// maxPastBytes is the same where the last one is released or inert: there are more of these
	// every year, and a client that looks for open ones does not wait for them.
	maxPastBytes = 256 << 10
	// maxFirstBytes is the same for the first page: it shows a client on a slow line that this member answers.
	maxFirstBytes = 512 << 10
)

// Cases returns encoded cases from the one after a request on; the undefined CID asks for the
// first. They are in the order of openFirst. None means that there are no more. If after names a
// certified release and no request, they are the case of its request alone, without opinions.
// For a reader that has this member's releases up to the number since, it leaves out the cases that these say
// all about: see released.
func (s *Store) Cases(vault, after ident.CID, since int64) ([][]byte, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	var out [][]byte
	err = v.read(func(x index) error {
		// With unknown keys, one object can be both. It then counts as a request, or paging would jump.
		if rec, _, err := x.releaseOf(after); err != nil {
			return err
		} else if rec.certified() && x.get(casesBucket, after.Bytes()) == nil {
			p, err := x.bareCase(rec.Request, after)
			if err == nil {
				out = append(out, p)
			}
			return err
		}
		order, err := v.openFirst(x, after, since)
		if err != nil {
			return err
		}
		total := 0
		for _, l := range order[:min(len(order), MaxCases)] {
			p, err := v.tell(x, l.id)
			if l.rank == rankInert && errors.Is(err, ledger.ErrTooLarge) {
				continue // it was stored without that check: see successorOf
			}
			if err != nil {
				return err
			}
			most := MaxCaseBytes
			if l.rank >= rankReleased {
				most = maxPastBytes
			} else if !after.Defined() {
				most = maxFirstBytes
			}
			if total += len(p); len(out) > 0 && total > most {
				return nil
			}
			out = append(out, p)
		}
		return nil
	})
	return out, err
}

// bareCase encodes the request of a release and little else, so that its length is bounded by the request's.
func (x index) bareCase(request, release ident.CID) ([]byte, error) {
	rec, err := x.caseOf(request)
	if err != nil {
		return nil, err
	}
	c := ledger.Case{Request: rec.Request, Successor: rec.Successor, First: rec.First, Releases: []ident.CID{release}, State: ledger.StateCertified}
	return c.Encode()
}

// tell encodes a case with this member's view of it.
func (v *vault) tell(x index, request ident.CID) ([]byte, error) {
	c, err := x.gather(request)
	if err != nil {
		return nil, err
	}
	if c.Certified() {
		c.State, c.Why, err = v.releasedState(x, c)
	} else {
		c.State, c.Why, err = v.shownState(x, c)
	}
	if err != nil {
		return nil, err
	}
	c.Approved = v.coolingSince(c, v.store.cfg.Now())
	return c.Encode()
}

// releasedState is shownState for a request with a release. No reason means that this member consents to
// more. It judges only the latest requests for that, since any of them releases all that is free.
//
// SPEC: A member judges a request with a release only if that is among its latest 4.
func (v *vault) releasedState(x index, c ledger.Case) (ledger.CaseState, string, error) {
	if len(c.Undone) > 0 {
		return v.shownState(x, c)
	}
	if x.checkNoUndoing(c) != nil {
		return ledger.StateCertified, "this member has accepted an undo, but a quorum has not yet: run release undo to finish it; if it is too late, run forget SNAPSHOT again", nil
	}
	if _, latest := x.latestReleases(); !slices.ContainsFunc(latest, func(id ident.CID) bool { return slices.Contains(c.Releases, id) }) {
		return ledger.StateCertified, "carried out; later requests delete what is left", nil
	}
	state, why, err := v.shownState(x, c)
	if state != ledger.StatePassed {
		why = fmt.Sprintf("nothing more is deleted: %s: %s", state, why)
	}
	return ledger.StateCertified, why, err
}

// shownState is judge for readers. They warn nobody of a request that has ended, but one that ended by a
// wrong clock can pass as soon as the clock is corrected.
//
// SPEC: It reports no request as ended because time has passed.
func (v *vault) shownState(x index, c ledger.Case) (ledger.CaseState, string, error) {
	state, why, err := v.judge(x, c, v.store.cfg.Now())
	if err != nil || state.Open() || v.store.cfg.Doubt() == nil {
		return state, why, err
	}
	return v.judge(x, c, ledger.Time(c.First))
}
