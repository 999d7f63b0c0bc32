package member_test

import (
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// An entry is adopted while a vote for it is about to write its file. The vote must neither remove
// the adopted file nor replace it by one without the certificate.
func TestVoteSpoilsNoAdoptedFile(t *testing.T) {
	t.Parallel()
	var meanwhile atomic.Pointer[func()]
	w := newNarrow(t, func(c *member.Config) {
		c.Now = func() time.Time {
			if f := meanwhile.Swap(nil); f != nil {
				(*f)()
			}
			return ledgertest.Start()
		}
	})
	s := large(w.device("device"), "large")
	link := ledger.Link{V: 1, Entry: s.Signed, Body: s.Body, Cert: w.voted(s, 1, 2, 3)}
	adopted := make(chan error, 1)
	adopt := func() {
		done := make(chan struct{})
		go func() { adopted <- w.stores[0].Adopt(w.id(), ident.PublicKey{}, link); close(done) }()
		select {
		case <-done:
		case <-time.After(300 * time.Millisecond): // it waits for the vote
		}
	}
	meanwhile.Store(&adopt)
	_, _ = w.propose(0, s) // stale, if it comes second
	mustNot(t, <-adopted)
	w.certify(link.Cert, 0)
	must(w.stores[0].Body(w.id(), s.Entry.Body))
}
