package driver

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
)

// ErrGivenUp says that too many members refuse the entry for good, and that it will
// never be final: another one may be made at its height.
var ErrGivenUp = errors.New("the entry was permanently refused")

const (
	// maxAttempts bounds how many attempts one call makes at a height.
	maxAttempts = 8
	// earlyWait is how long a writer waits for members' clocks to open an attempt.
	earlyWait = 2 * time.Second
)

// Offering is an entry on its way to be final, over as many attempts as it takes. At
// the next attempt it may have become another entry: the one to which reports of a
// quorum bind the lane.
type Offering struct {
	// Optional has the entry given up if it fails and the reports allow that.
	Optional bool

	drv     Driver
	signer  ledger.Writer
	entry   ledger.Entry
	link    ledger.Link // without certificate
	attempt int64
	reports []ident.Signed // of a quorum, above attempt 0
	acks    []ident.Signed // that prove the entry below final; none unless they are asked for
	only    int64          // the signer's one attempt; 0 if it may open any: see RunAt
	floor   int64          // below which too few members sign anything, as they say

	claimed map[ident.PublicKey]int64 // by operator, the floor that it has named: see passClaimed

	renewed     bool              // this offering has opened its attempt
	bound       bool              // the reports bind the lane to the entry
	withholding []ident.PublicKey // operators whose reports cannot be used: see become

	rescue ident.CID          // the request under which the entry is reaffirmed; zero for none
	basis  ledger.Certificate // with rescue: an earlier certificate of the entry
}

// Offer prepares an entry, whose link has its body and no certificate. It begins where the driver has left
// the height, if it gave up an entry there.
func (drv Driver) Offer(signer ledger.Writer, e ledger.Entry, link ledger.Link) *Offering {
	o := &Offering{drv: drv, signer: signer, entry: e, link: link, acks: drv.Memory.proofs[e.Prev]}
	if b, ok := drv.Memory.begun[e.Lane]; ok && b.height == e.Height {
		o.attempt = b.attempt
		o.reports = b.reports
		delete(drv.Memory.begun, e.Lane)
	}
	return o
}

// RunAt is Run for a signer that has only one attempt, as a member has in its turn.
func (o *Offering) RunAt(ctx context.Context, attempt int64) (*Decision, error) {
	o.only = attempt
	if _, err := o.next(ctx); err != nil {
		return nil, err
	}
	return o.Run(ctx)
}

// Abandon gives the entry up without proposing it, at an attempt above floor. It returns nil if
// reports bind the lane to an entry that was certified, which Run then offers.
func (o *Offering) Abandon(ctx context.Context, floor int64, why error) error {
	o.floor = max(o.floor, floor)
	return o.reopen(ctx, why, true)
}

func (o *Offering) place() ledger.Place {
	return ledger.Place{Vault: o.drv.vault(), Charter: o.drv.Charter().CID(), Lane: o.entry.Lane, Height: o.entry.Height, Attempt: o.attempt}
}

// Run makes the entry final, or the one to which reports bind it. Each step is one of
// the two round trips of an append, until a quorum of the members that are up agrees.
func (o *Offering) Run(ctx context.Context) (*Decision, error) {
	var err error
	for try := 0; try < o.tries(); try++ {
		var d *Decision
		if d, err = o.drv.decide(ctx, o); err == nil {
			return d, nil
		}
		if failed := o.retry(ctx, err); failed != nil {
			return nil, failed
		}
	}
	return nil, fmt.Errorf("%w after %d attempts: %w", poll.ErrNoQuorum, o.tries(), err)
}

// tries returns how many attempts this offering makes: false floors use up none of maxAttempts.
func (o *Offering) tries() int { return maxAttempts + len(o.claimed) }

// passClaimed notes the floors of a refusal, and raises the offering's to the lowest that a member has named
// above the attempt. It reports whether there is one. A liar can pose as part of a quorum at low attempts
// for ever, and so keep the writer below an honest member's floor. Each member is believed once, so that
// floor is reached, and before any higher one of a liar. It can rise again, since a liar can replay the
// attempts of earlier runs. The present time is above all of those.
//
// SPEC: If an attempt that it has opened fails, it also passes the lowest floor above it. A member's second floor counts as the present time.
func (o *Offering) passClaimed(r poll.RefusedError) bool {
	if o.claimed == nil {
		o.claimed = map[ident.PublicKey]int64{}
	}
	for operator, floor := range r.Floors {
		switch before := o.claimed[operator]; {
		case floor <= o.attempt || !o.plausible(floor):
		case before == 0:
			o.claimed[operator] = floor
		case before <= o.attempt:
			o.claimed[operator] = ledger.Millis(o.drv.Now())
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
func (o *Offering) retry(ctx context.Context, err error) error {
	var r poll.RefusedError
	if ctx.Err() != nil || !errors.As(err, &r) {
		return err
	}
	hopeless := poll.Hopeless(err, o.drv.Charter())
	if r.Undecided > 0 && len(o.acks) == 0 && !hopeless {
		if o.acks, err = o.prove(ctx, err); err == nil {
			return nil
		}
	}
	if o.only > 0 {
		return err
	}
	isFree := r.Bound == 0 || o.renewed
	isDispensable := o.Optional && isFree
	giveUp := hopeless || isDispensable
	// Members repeat their votes without judging again: only a new attempt shows how many refuse.
	learnsNothing := o.renewed || !r.AnyFirm()
	if !giveUp && r.Bound == 0 && learnsNothing {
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
func (o *Offering) reopen(ctx context.Context, err error, giveUp bool) error {
	free, failed := o.next(ctx)
	switch {
	case poll.Hopeless(failed, o.drv.Charter()):
		return fmt.Errorf("%w: %w: %w", ErrGivenUp, err, failed)
	case failed != nil:
		return fmt.Errorf("%w; and the next attempt: %w", err, failed)
	case free && giveUp:
		o.drv.Memory.noteBegun(o.entry.Lane, begunHeight{o.entry.Height, o.attempt, o.reports})
		return fmt.Errorf("%w: %w", ErrGivenUp, err)
	}
	return nil
}

// next goes on to a later attempt: it collects reports of a quorum, and becomes the
// entry to which they bind it. Free says that they bind it to none. Any quorum's reports
// will do, so those of members that withhold their entry are replaced by others.
func (o *Offering) next(ctx context.Context) (free bool, err error) {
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
func (o *Offering) open(ctx context.Context) (reports []ledger.Report, err error) {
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
		case !errors.As(err, &r) || ctx.Err() != nil || o.only > 0:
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
func (o *Offering) later() int64 {
	if o.only > 0 {
		return o.only
	}
	if !o.plausible(o.floor) {
		return o.attempt + 1
	}
	return max(o.attempt, o.floor) + 1
}

// plausible reports whether an honest member's clock has opened an attempt. One that all refuse as early
// must not be signed: a liar would keep it, and raise a member's floor with it during a later run.
func (o *Offering) plausible(attempt int64) bool {
	return attempt <= ledger.Millis(o.drv.Now())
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
func (o *Offering) collect(ctx context.Context) ([]poll.Answer[report], error) {
	s, at := o.drv, o.place()
	question, err := o.signer.SignAttempt(ledger.Attempt{Place: at})
	if err != nil {
		return nil, err
	}
	quorum := s.Charter().Quorum()
	wait := poll.Wait{Enough: quorum, Limit: poll.WriteLimit}
	answers := poll.Gather(ctx, s.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (report, error) {
		if slices.Contains(o.withholding, m.Operator) {
			return report{}, errWithheld
		}
		signed, err := s.Member(m).Report(ctx, s.vault(), question)
		if errors.Is(err, ledger.ErrBehind) {
			if err = s.BringUp(ctx, m, at.Lane); err == nil {
				signed, err = s.Member(m).Report(ctx, s.vault(), question)
			}
		}
		if err != nil {
			return report{}, err
		}
		r, err := ledger.VerifyReport(signed, s.Charter())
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
func (o *Offering) become(ctx context.Context, entry ident.CID, reports []ledger.Report) error {
	var failed error
	for _, r := range reports {
		c, ok := r.Certificate()
		m, known := o.drv.Charter().Member(r.Operator)
		if !ok || !known || c.Entry != entry {
			continue
		}
		link, e, err := o.drv.FetchReported(ctx, m, c)
		if err == nil && !slices.Equal(e.Lost, o.entry.Lost) {
			link.Cert, err = r.Highest, errOtherElectorate
			o.drv.Tell(ctx, o.drv.Charter().Members, link)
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

// FetchReported fetches the entry of a certificate that a member has reported, with its body.
func (drv Driver) FetchReported(ctx context.Context, m ledger.Member, c ledger.Certificate) (ledger.Link, ledger.Entry, error) {
	link, e, err := drv.EntryFrom(ctx, m, c.Entry)
	if err != nil {
		return link, e, err
	}
	if at := c.Place(); e.Lane != at.Lane || e.Height != at.Height {
		return link, e, poll.ErrFork
	}
	link.Body, err = drv.BodyFirstOf(ctx, e.Body, m)
	return link, e, err
}
