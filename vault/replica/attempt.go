package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// What can become of an entry that is offered, besides that it is final or that too few
// members answer.
var (
	// ErrOvertaken says that another entry of this lane, which an interrupted run had
	// offered, came first: it is final now, and the next run goes on behind it.
	ErrOvertaken = errors.New("an entry of an interrupted run came first")
	// ErrGivenUp says that too many members refuse the entry for good, and that it will
	// never be final: another one may be made at its height.
	ErrGivenUp = errors.New("the entry was permanently refused")
)

const (
	// maxAttempts bounds how many attempts one call makes at a height.
	maxAttempts = 8
	// earlyWait is how long a writer waits for members' clocks to open an attempt.
	earlyWait = 2 * time.Second
)

// offering is an entry on its way to be final, over as many attempts as it takes. At
// the next attempt it may have become another entry: the one to which reports of a
// quorum bind the lane.
type offering struct {
	rep     *Replica
	key     ident.PrivateKey
	entry   ledger.Entry
	link    ledger.Link // without certificate
	attempt int64
	reports []ident.Signed // of a quorum, above attempt 0
	acks    []ident.Signed // that prove the entry below final; none unless they are asked for
	floor   int64          // below which too few members sign anything, as they say

	claimed map[ident.PublicKey]int64 // by operator, the floor that it has named: see passClaimed

	renewed     bool              // this offering has opened its attempt
	bound       bool              // the reports bind the lane to the entry
	optional    bool              // the entry is given up if it fails and the reports allow that
	withholding []ident.PublicKey // operators whose reports cannot be used: see become

	rescue ident.CID          // the request under which the entry is reaffirmed; zero for none
	basis  ledger.Certificate // with rescue: an earlier certificate of the entry
}

// newOffering begins where this session has left the height, if it gave up an entry there.
func (rep *Replica) newOffering(key ident.PrivateKey, e ledger.Entry, signed ident.Signed, body []byte) *offering {
	o := &offering{rep: rep, key: key, entry: e, link: ledger.Link{V: 1, Entry: signed, Body: body}, acks: rep.proofs[e.Prev]}
	if b, ok := rep.begun[e.Lane]; ok && b.height == e.Height {
		o.attempt, o.reports = b.attempt, b.reports
		delete(rep.begun, e.Lane)
	}
	return o
}

// begunHeight is an attempt for which reports leave the writer free, and at which
// nothing was proposed.
type begunHeight struct {
	height, attempt int64
	reports         []ident.Signed
}

func (o *offering) place() ledger.Place {
	return ledger.Place{Vault: o.rep.vault, Charter: o.rep.charter.CID(), Lane: o.entry.Lane, Height: o.entry.Height, Attempt: o.attempt}
}

// run makes the entry final, or the one to which reports bind it. Each step is one of
// the two round trips of an append, until a quorum of the members that are up agrees.
func (o *offering) run(ctx context.Context) (*decision, error) {
	var err error
	for try := 0; try < o.tries(); try++ {
		var d *decision
		if d, err = o.rep.decide(ctx, o); err == nil {
			return d, nil
		}
		if failed := o.retry(ctx, err); failed != nil {
			return nil, failed
		}
	}
	return nil, fmt.Errorf("%w after %d attempts: %w", poll.ErrNoQuorum, o.tries(), err)
}

// tries returns how many attempts this offering makes: false floors use up none of maxAttempts.
func (o *offering) tries() int { return maxAttempts + len(o.claimed) }

// passClaimed notes the floors of a refusal, and raises the offering's to the lowest that a member has named
// above the attempt. It reports whether there is one. A liar can pose as part of a quorum at low attempts
// for ever, and so keep the writer below an honest member's floor. Each member is believed once, so that
// floor is reached, and before any higher one of a liar. It can rise again, since a liar can replay the
// attempts of earlier runs. The present time is above all of those.
//
// SPEC: If an attempt that it has opened fails, it also passes the lowest floor above it. A member's second floor counts as the present time.
func (o *offering) passClaimed(r poll.RefusedError) bool {
	if o.claimed == nil {
		o.claimed = map[ident.PublicKey]int64{}
	}
	for operator, floor := range r.Floors {
		switch before := o.claimed[operator]; {
		case floor <= o.attempt || !o.plausible(floor):
		case before == 0:
			o.claimed[operator] = floor
		case before <= o.attempt:
			o.claimed[operator] = ledger.Millis(o.rep.reachedNow())
		}
	}
	var lowest int64
	for _, floor := range o.claimed {
		if floor > o.attempt && (lowest == 0 || floor < lowest) {
			lowest = floor
		}
	}
	o.floor = max(o.floor, lowest)
	return lowest > 0
}

// retry prepares the next proposal after one has failed, or returns why there is none. A liar
// chooses his refusal, so no single refusal may keep the writer from giving an entry up.
func (o *offering) retry(ctx context.Context, err error) error {
	var r poll.RefusedError
	if ctx.Err() != nil || !errors.As(err, &r) {
		return err
	}
	hopeless := poll.Hopeless(err, o.rep.charter)
	if r.Undecided > 0 && len(o.acks) == 0 && !hopeless {
		if o.acks, err = o.prove(ctx, err); err == nil {
			return nil
		}
	}
	giveUp := hopeless || o.optional && (r.Bound == 0 || o.renewed)
	// Members repeat their votes without judging again: only a new attempt shows how many refuse.
	if !giveUp && r.Bound == 0 && (o.renewed || !r.AnyFirm()) {
		return err
	}
	// Too few may have answered to outnumber a liar, so his floor must not make the writer wait for clocks.
	if r.Floor < ledger.FreeAttempts {
		o.floor = max(o.floor, r.Floor)
	}
	// Giving up takes only reports, and a liar's floor must not stand in the way of those.
	if o.renewed && (!giveUp || o.bound) {
		o.passClaimed(r)
	}
	return o.reopen(ctx, err, giveUp)
}

// reopen goes on to a later attempt because of err. With giveUp the entry ends there, if the reports
// allow that.
func (o *offering) reopen(ctx context.Context, err error, giveUp bool) error {
	free, failed := o.next(ctx)
	switch {
	case poll.Hopeless(failed, o.rep.charter):
		return fmt.Errorf("%w: %w: %w", ErrGivenUp, err, failed)
	case failed != nil:
		return fmt.Errorf("%w; and the next attempt: %w", err, failed)
	case free && giveUp:
		o.rep.begun[o.entry.Lane] = begunHeight{o.entry.Height, o.attempt, o.reports}
		return fmt.Errorf("%w: %w", ErrGivenUp, err)
	}
	return nil
}

// next goes on to a later attempt: it collects reports of a quorum, and becomes the
// entry to which they bind it. Free says that they bind it to none. Any quorum's reports
// will do, so those of members that withhold their entry are replaced by others.
func (o *offering) next(ctx context.Context) (free bool, err error) {
	o.attempt = o.later()
	var withheld error
	for {
		reports, err := o.open(ctx)
		if err != nil {
			return false, errors.Join(err, withheld)
		}
		o.renewed = true
		entry, bound := ledger.Bound(reports)
		o.bound = bound
		if !bound || entry == o.entry.CID() {
			return !bound, nil
		}
		if withheld = o.become(ctx, entry, reports); withheld == nil {
			return false, nil
		}
	}
}

// open collects a quorum's reports, at the lowest attempt that their floors allow.
func (o *offering) open(ctx context.Context) (reports []ledger.Report, err error) {
	for try := 0; try < o.tries(); try++ {
		var answers []poll.Answer[report]
		if answers, err = o.collect(ctx); err == nil {
			o.reports = nil
			for _, a := range answers {
				if a.Err == nil {
					o.reports, reports = append(o.reports, a.Value.signed), append(reports, a.Value.report)
				}
			}
			return reports, nil
		}
		var r poll.RefusedError
		switch {
		case !errors.As(err, &r) || ctx.Err() != nil:
			return nil, err
		case r.Floor > o.attempt:
			o.floor = r.Floor
			o.passClaimed(r)
			o.attempt = o.later()
		case o.passClaimed(r):
			o.attempt = o.later()
		case r.Early == 0:
			return nil, err
		case !bg.Sleep(ctx, earlyWait):
			return nil, err
		}
	}
	return nil, err
}

// later returns the next attempt: above what members say that they have promised. That is
// not proved, and one that is ahead of all clocks would keep the writer waiting.
func (o *offering) later() int64 {
	if !o.plausible(o.floor) {
		return o.attempt + 1
	}
	return max(o.attempt, o.floor) + 1
}

// plausible reports whether an honest member's clock has opened an attempt. One that all refuse as early
// must not be signed: a liar would keep it, and raise a member's floor with it during a later run.
func (o *offering) plausible(attempt int64) bool {
	return attempt <= ledger.Millis(o.rep.reachedNow())
}

// report is a member's report, as it signed it and as it was verified.
type report struct {
	signed ident.Signed
	report ledger.Report
}

var errWithheld = errors.New("it reports an entry that it does not hand out")

// errOtherElectorate is of a reported entry that the voters of a rescue cannot decide. If they accept its
// certificate, it is their head and the next try builds on it. If not, the reporter has lied.
//
// SPEC: If a report binds the rescue to an entry of another electorate, the owner hands that to the voters by adopt, and replaces the report.
var errOtherElectorate = errors.New("it reports an entry that these members cannot decide")

// collect asks all members for their reports at the place, until a quorum has answered.
func (o *offering) collect(ctx context.Context) ([]poll.Answer[report], error) {
	s, at := o.rep, o.place()
	question, err := ledger.SignAttempt(o.key, ledger.Attempt{Place: at})
	if err != nil {
		return nil, err
	}
	quorum := s.charter.Quorum()
	wait := poll.Wait{Enough: quorum, Limit: poll.WriteLimit}
	answers := poll.Gather(ctx, s.charter.Members, wait, func(ctx context.Context, m ledger.Member) (report, error) {
		if slices.Contains(o.withholding, m.Operator) {
			return report{}, errWithheld
		}
		signed, err := s.Member(m).Report(ctx, s.vault, question)
		if errors.Is(err, ledger.ErrBehind) {
			if err = s.bringUp(ctx, m, at.Lane); err == nil {
				signed, err = s.Member(m).Report(ctx, s.vault, question)
			}
		}
		if err != nil {
			return report{}, err
		}
		r, err := ledger.VerifyReport(signed, s.charter)
		if err == nil && (r.Operator != m.Operator || r.Place != at) {
			err = poll.ErrFork
		}
		return report{signed, r}, err
	})
	if have := poll.Succeeded(answers); have < quorum {
		return nil, poll.TooFew(answers, have, quorum)
	}
	return answers, nil
}

// become fetches the entry to which reports bind the lane from a member that has its
// certificate, and makes it what is offered. It notes those that do not hand it out, or whose
// entry these members cannot decide.
func (o *offering) become(ctx context.Context, entry ident.CID, reports []ledger.Report) error {
	var failed error
	for _, r := range reports {
		c, ok := r.Certificate()
		m, known := o.rep.charter.Member(r.Operator)
		if !ok || !known || c.Entry != entry {
			continue
		}
		link, e, err := o.rep.entryFrom(ctx, m, entry)
		if err == nil && (e.Lane != o.entry.Lane || e.Height != o.entry.Height) {
			err = poll.ErrFork
		}
		if err == nil {
			link.Body, err = o.rep.bodyFirstOf(ctx, e.Body, m)
		}
		if err == nil && !slices.Equal(e.Lost, o.entry.Lost) {
			link.Cert, err = r.Highest, errOtherElectorate
			o.rep.tell(ctx, o.rep.charter.Members, link)
		}
		if err != nil {
			failed, o.withholding = errors.Join(failed, err), append(o.withholding, m.Operator)
			continue
		}
		link.Cert = nil
		o.entry, o.link, o.basis = e, link, c
		return nil
	}
	return fmt.Errorf("fetch entry %.8s: %w", entry.Hex(), denial.Wrap(poll.ErrNetwork, failed))
}

// prove returns acks of a quorum for the entry below, at one place: members say that
// they do not know whether it is decided. They are given again for the certificate that
// is here, or for one of a later attempt.
func (o *offering) prove(ctx context.Context, why error) ([]ident.Signed, error) {
	s := o.rep
	below, ok := s.History.Head(o.entry.Lane)
	// The electorate of a rescue proves nothing by ordinary votes: see DecideAgain.
	if !ok || below.CID != o.entry.Prev || o.entry.Kind == ledger.KindRescue {
		return nil, why
	}
	link, err := s.WholeLink(ctx, below)
	if err != nil {
		return nil, err
	}
	p := &offering{rep: s, key: o.key, entry: below.Entry, link: ledger.Link{V: 1, Entry: link.Entry, Body: link.Body}}
	if d, err := p.again(ctx, link.Cert); err == nil {
		return d.acks, nil
	}
	if _, err := p.next(ctx); err != nil {
		return nil, fmt.Errorf("prove entry %.8s: %w", below.CID.Hex(), err)
	}
	// A rival is made final too: a liar that shows it only in reports would else stop every run here.
	d, err := p.run(ctx)
	if err != nil {
		return nil, fmt.Errorf("prove entry %.8s: %w", below.CID.Hex(), err)
	}
	if p.entry.CID() != below.CID {
		return nil, fmt.Errorf("prove entry %.8s: %w: entry %.8s has taken its place", below.CID.Hex(), poll.ErrFork, p.entry.CID().Hex())
	}
	s.proofs[below.CID] = d.acks
	return d.acks, nil
}

// CheckFinal returns nil if a certified entry can never be replaced: a later charter goes on from it,
// or a quorum acknowledges its certificate now. That members hold it is not enough, since they also
// adopt one that a later attempt has overtaken.
func (rep *Replica) CheckFinal(ctx context.Context, l history.Link) error {
	if l.Entry.Charter != rep.charter.CID() {
		return nil
	}
	link, err := rep.WholeLink(ctx, l)
	if err != nil {
		return err
	}
	o := &offering{rep: rep, entry: l.Entry, link: ledger.Link{V: 1, Entry: link.Entry, Body: link.Body}}
	_, err = o.again(ctx, link.Cert)
	return err
}

// WholeLink returns an entry of the history with its certificate and its body.
func (rep *Replica) WholeLink(ctx context.Context, l history.Link) (ledger.Link, error) {
	p, err := rep.encodedLink(ctx, l)
	if err != nil {
		return ledger.Link{}, err
	}
	link, err := ledger.ParseLink(p)
	if err != nil {
		return link, err
	}
	link.Body, err = rep.Body(ctx, l)
	return link, err
}

// again hands out a certificate that there is already, for the acks.
func (o *offering) again(ctx context.Context, cert []byte) (*decision, error) {
	c, err := ledger.VerifyCertificate(cert, o.rep.charter)
	if err != nil {
		return nil, err
	}
	o.attempt = c.Attempt
	d := &decision{rep: o.rep, entry: o.entry, link: o.link, place: o.place(), cert: cert, certificate: c}
	quorum := o.rep.charter.Quorum()
	answers := poll.Gather(ctx, o.rep.charter.Members, poll.Wait{Enough: quorum, Limit: poll.WriteLimit}, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, d.certify(ctx, m)
	})
	if have := poll.Succeeded(answers); have < quorum {
		return nil, poll.TooFew(answers, have, quorum)
	}
	return d, nil
}
