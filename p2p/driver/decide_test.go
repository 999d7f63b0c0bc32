//go:build slow

package driver

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
)

// A decision is made by the vote that makes a quorum, and refused by the refusal that
// makes one impossible; neither waits for who is left.
func TestDecisionNeedsAQuorumAndNoMore(t *testing.T) {
	v := ledgertest.NewVault("decide", 4)
	step := v.OwnerLane().Enrol(v.Grant(ledgertest.Key("device"), ledger.Full))
	no := errors.New("no")
	begin := func() (d *Decision, stopped *bool) {
		stopped = new(bool)
		s := Driver{Ledger: bare{charter: v.Charter}}
		return &Decision{drv: s, combine: (&Offering{drv: s}).combine, entry: step.Entry, stop: func() { *stopped = true }, ready: make(chan struct{})}, stopped
	}
	vote := func(d *Decision, i int) {
		d.take(poll.Answer[ident.Signed]{Member: v.Charter.Members[i], Value: v.Members[i].VoteFor(step, ledgertest.Start()), Err: nil})
	}
	refuse := func(d *Decision, i int) {
		d.take(poll.Answer[ident.Signed]{Member: v.Charter.Members[i], Value: ident.Signed{}, Err: no})
	}
	decided := func(d *Decision) bool {
		select {
		case <-d.ready:
			return true
		default:
			return false
		}
	}

	d, stopped := begin()
	vote(d, 2)
	refuse(d, 0)
	vote(d, 1)
	if decided(d) {
		t.Fatal("decided by two of four")
	}
	vote(d, 3)
	if !decided(d) || d.err != nil || *stopped {
		t.Fatalf("three of four: %v, stopped %v", d.err, *stopped)
	}
	if c, err := ledger.VerifyCertificate(d.cert, v.Charter); err != nil || c.Certifies(step.Entry) != nil || len(c.Votes) != 3 {
		t.Errorf("certificate: %v", err)
	}

	d, stopped = begin()
	refuse(d, 0)
	vote(d, 1)
	refuse(d, 2)
	if !decided(d) || !errors.Is(d.err, poll.ErrNoQuorum) || !errors.Is(d.err, no) || !*stopped {
		t.Errorf("two of four refuse: %v, stopped %v", d.err, *stopped)
	}
	vote(d, 3) // too late: nothing changes
	if d.cert != nil {
		t.Error("a certificate after all")
	}

	// One refuses for good, and another one may: it is waited for, and settles it.
	d, stopped = begin()
	refuse(d, 0)
	no = ledger.ErrCharter
	refuse(d, 1)
	if decided(d) {
		t.Fatal("those who are left are not waited for")
	}
	refuse(d, 3)
	if !decided(d) || !poll.Hopeless(d.err, v.Charter) || !*stopped {
		t.Errorf("two of four refuse for good: %v, stopped %v", d.err, *stopped)
	}

	// It does not come: what was said counts.
	d, stopped = begin()
	refuse(d, 0)
	no = errors.New("no")
	refuse(d, 1)
	d.refuse()
	d.refuse()
	if !decided(d) || poll.Hopeless(d.err, v.Charter) || !errors.Is(d.err, poll.ErrNoQuorum) || !*stopped {
		t.Errorf("one of four refuses for good: %v, stopped %v", d.err, *stopped)
	}

	// A member that is bound to something else is no reason to wait for ever.
	d, _ = begin()
	no = ledger.ErrAttempt
	vote(d, 0)
	refuse(d, 1)
	if decided(d) || d.patience == nil {
		t.Error("it waits for the others without an end")
	}
	d.refuse()
	var r poll.RefusedError
	if !errors.As(d.err, &r) || r.Bound != 1 {
		t.Errorf("bound: %v", d.err)
	}

	// At a new attempt the others get their whole time: a liar could claim it at every one.
	d, _ = begin()
	d.patient = true
	refuse(d, 1)
	if decided(d) || d.patience != nil {
		t.Error("one member cuts the others short")
	}
}
