package releases

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// Set is what this machine has seen certified of what the vault let go of. Each certificate was
// verified: a member can hide one, and cannot invent one. Of a finished release it keeps only
// what that has taken: see finished.go. The files behind it are a cache, which a key of this
// device authenticates.
type Set struct {
	Key [32]byte // of the cache file; set it before Load

	path     string
	seen     map[ident.PublicKey]int64 // member's node -> the number of the last it has shown
	unread   bool                      // the last answers may hide a release: see mayHide
	Certs    map[ident.CID]*Release    // by the releases' names; finished ones only after Recall
	Requests map[ident.CID]ident.Signed
	asked    map[ident.CID]ledger.Request // those of Requests that were verified
	archive  *archive

	concluded *concluded // nil if the archive has changed since

	// What follows from the above, of all that was not taken back.
	Segments  map[ident.CID]bool        // that are gone, or will be
	Forgotten map[ident.CID][]ident.CID // snapshot's entry -> the requests that forgot it, sorted
}

// Release is one certified release.
type Release struct {
	Cert, Undo []byte // the former nil after Recall or a long AskAll, the latter unless it was taken back
	Content    ledger.Release
	Segments   int       // how many it lists
	Certified  time.Time // when it was certified
	Under      ident.CID // the charter under which it was taken back
	Worth      worth     // if one of the charters is not in force any more

	targets []ident.CID // of its request, once that is here
	latest  time.Time   // that it can have been certified, if one of its members is honest
	beyond  bool        // one of them came after its charter
	late    bool        // its certificate is old, but it is still in the trash: see markLate

	archived bool // it is in the archive too
}

// New returns an empty set that Load and Save keep in dir.
func New(dir string) *Set {
	return &Set{
		path: filepath.Join(dir, releasesName), seen: map[ident.PublicKey]int64{}, Certs: map[ident.CID]*Release{},
		Requests: map[ident.CID]ident.Signed{}, Segments: map[ident.CID]bool{}, Forgotten: map[ident.CID][]ident.CID{},
		asked: map[ident.CID]ledger.Request{}, archive: new(archive),
	}
}

// CharterBy finds one of a vault's charters.
type CharterBy func(ident.CID) (ledger.Charter, bool)

// Add verifies one release that a member shows, and reports whether it is news.
func (r *Set) Add(cert, undo []byte, charters CharterBy) (news bool, err error) {
	said, err := ledger.ReadReleaseCertificate(cert)
	if err != nil {
		return false, err
	}
	have := r.Certs[said.CID()]
	if have == nil || have.archived && have.Cert == nil && len(undo) > 0 {
		ch, ok := charters(said.Charter)
		if !ok {
			return false, fmt.Errorf("deletion %s: %w", said.CID(), ledger.ErrCharter)
		}
		c, err := ledger.VerifyReleaseCertificate(cert, ch)
		if err != nil {
			return false, err
		}
		have = &Release{Cert: cert, Content: c.Released(), Segments: len(c.Released().Segments), Certified: c.Time(), latest: c.Latest()}
		r.Certs[said.CID()], news = have, true
	}
	if len(undo) == 0 || have.Undo != nil {
		return news, nil
	}
	u, err := ledger.ReadUndoCertificate(undo)
	if err == nil && u.Release != said.CID() {
		err = fmt.Errorf("deletion %s: %w: a different deletion was undone", said.CID(), ledger.ErrMismatch)
	}
	if err != nil {
		return news, err
	}
	ch, ok := charters(u.Charter)
	if !ok {
		return news, fmt.Errorf("undo of deletion %s: %w", u.Release, ledger.ErrCharter)
	}
	if _, err := ledger.VerifyUndoCertificate(undo, ch); err != nil {
		return news, err
	}
	if of, ok := charters(said.Charter); !ok || ch.Number < of.Number {
		return news, fmt.Errorf("undo of deletion %s: %w: of an earlier rule set", u.Release, ledger.ErrCharter)
	}
	have.Undo, have.Under = slices.Clone(undo), u.Charter // it may share its memory with the certificate
	return true, nil
}

// wanted returns the requests that releases are of and that are not here.
func (r *Set) wanted() map[ident.CID]bool {
	out := map[ident.CID]bool{}
	for _, c := range r.Certs {
		if _, ok := r.Requests[c.Content.Request]; !ok {
			out[c.Content.Request] = true
		}
	}
	return out
}

// unexplained reports whether a release is of a request that is not here.
func (r *Set) unexplained() bool { return len(r.wanted()) > 0 }

// explain takes in those of some requests that are wanted, and reports whether there was one.
func (r *Set) explain(wanted map[ident.CID]bool, some ...ident.Signed) (news bool) {
	for _, signed := range some {
		if id := signed.CID(); wanted[id] {
			r.Requests[id], news = signed, true
			delete(wanted, id)
		}
	}
	return news
}

// Shown is what one member shows behind the number that it showed last.
type Shown struct {
	vault ident.CID
	list  []ledger.Released
	seq   int64
	anew  *archive // if not nil, it stands for all that was shown before
}

// Ask begins to ask every member what was released since it was asked last.
// What it returns waits for the answers, and must be called.
func Ask(ctx context.Context, c poll.Council, r *Set) func() []poll.Answer[Shown] {
	start, anew, before := map[ident.PublicKey]Shown{}, r.needsSummary(c), recentSince(c)
	for node, seq := range r.seen {
		start[node] = Shown{seq: seq}
	}
	answers := make(chan []poll.Answer[Shown], 1)
	go func() {
		if anew {
			maps.Copy(start, askSummary(ctx, c, before))
		}
		answers <- poll.Gather(ctx, c.InForce.Members, c.Patience(), func(ctx context.Context, m ledger.Member) (Shown, error) {
			s := start[m.Node]
			list, seq, err := Fetch(ctx, c.Member(m), c.InForce.ID(), s.seq)
			return Shown{c.InForce.ID(), append(s.list, list...), seq, s.anew}, err
		})
	}()
	return func() []poll.Answer[Shown] { return <-answers }
}

// ShownUpTo returns up to which of its numbers a member has shown its releases.
func (r *Set) ShownUpTo(node ident.PublicKey) int64 { return r.seen[node] }

// Learn takes in what members have shown, as far as it is proved, and looks for the
// requests that it is about. It reports whether anything is new.
func Learn(ctx context.Context, c poll.Council, r *Set, shown []poll.Answer[Shown], charters CharterBy) (news bool, err error) {
	news, err = r.take(shown, charters)
	r.unread = mayHide(c, shown)
	if weigh(ctx, c, r, shown) {
		news = true
	}
	if weighWithheld(ctx, c, r, shown) {
		news = true
	}
	if news || r.unexplained() {
		findRequests(ctx, c, r)
		r.Conclude()
		news = true
	}
	return news, err
}

// take adds the certificates that verify, and notes how far each member's list was read.
func (r *Set) take(shown []poll.Answer[Shown], charters CharterBy) (news bool, err error) {
	if len(shown) > 0 && shown[0].Value.anew != nil && shown[0].Value.anew != r.archive {
		r.startAnew(shown[0].Value.anew)
		news = true
	}
	archived := r.archivedAmong(shown)
	for _, a := range shown {
		seq := a.Value.seq
		var wrong error // the first: a member may make up any number
		for i, one := range a.Value.list {
			if archived[&a.Value.list[i]] {
				continue
			}
			_, failed := r.Add(one.Cert, one.Undo, charters)
			if errors.Is(failed, ledger.ErrCharter) { // it is asked for again: the charter may be known by then
				seq = min(seq, one.Seq-1)
			}
			if failed != nil && wrong == nil {
				wrong = fmt.Errorf("%s sent a deletion that does not verify: %w", a.Member.Name, failed)
			}
		}
		r.seen[a.Member.Node] = max(seq, r.seen[a.Member.Node])
		news = news || len(a.Value.list) > 0
		err = errors.Join(err, wrong)
	}
	return news, err
}

// findRequests looks for the requests of releases, as far back as there are any. One that nobody shows
// leaves its snapshots in the list, and its segments out of what is counted on.
func findRequests(ctx context.Context, c poll.Council, r *Set) {
	wanted := r.wanted()
	if len(wanted) <= fewRequests { // a page of the list is mostly finished ones
		for _, m := range c.InForce.Members {
			r.lookUp(ctx, c.Member(m), wanted)
		}
	}
	var cut []ledger.Member // their lists were not read to the end
	for _, m := range c.InForce.Members {
		if len(wanted) == 0 || ctx.Err() != nil {
			return
		}
		// An honest member has little more than the requests of releases.
		left := len(r.Certs) + maxUnreleased
		limited, cancel := pace.Within(ctx, poll.AskLimit*time.Duration(left/maxUnreleased))
		// What one member does not know, or show, the next may.
		err := c.EachPage(limited, c.Member(m), func(page []ledger.Case) bool {
			for _, k := range page {
				r.explain(wanted, k.Request)
			}
			left -= len(page)
			return left > 0 && len(wanted) > 0
		})
		cancel()
		if err != nil || left <= 0 {
			cut = append(cut, m)
		}
	}
	r.markLate(ctx, c)
	for _, m := range cut {
		r.lookUp(ctx, c.Member(m), wanted)
	}
}

// fewRequests is how many requests are looked up one by one before a member's list is read.
const fewRequests = 32

// maxUnreleased is above the number of requests that a member lists before those with releases.
const maxUnreleased = 4096

// What one member is listened to about releases at once. What is behind it is asked for the next time.
const (
	mostReleased  = 256 << 20 // bytes
	leastReleased = 1 << 10   // that one counts for, however short it is
)

var errManyReleased = errors.New("it sent more deletions than can be processed at once")

// Fetch fetches what one member has to show behind a number.
func Fetch(ctx context.Context, m poll.Seat, vault ident.CID, seq int64) (out []ledger.Released, last int64, err error) {
	size := 0
	for last = seq; size < mostReleased; {
		page, err := m.Released(ctx, vault, last+1, ledgerrpc.MaxReleased)
		if err != nil || len(page) == 0 {
			return out, last, err
		}
		for _, p := range page {
			one, err := ledger.ParseReleased(p)
			if err == nil && one.Seq <= last {
				err = poll.ErrFork
			}
			if err != nil {
				return out, last, err
			}
			out, last = append(out, one), one.Seq
			size += max(len(p), leastReleased)
		}
	}
	return out, last, errManyReleased
}

// Of returns the releases that have forgotten a snapshot and stand, by their requests.
func (r *Set) Of(entry ident.CID) map[ident.CID][]ident.CID {
	out := map[ident.CID][]ident.CID{}
	for id, c := range r.Certs {
		request, ok := r.Request(c.Content.Request, c.Content.Vault)
		if !ok || !c.Forgets() {
			continue
		}
		for _, t := range request.Targets {
			if t == entry {
				out[request.CID()] = append(out[request.CID()], id)
			}
		}
	}
	return out
}

// Forgetting returns the requests whose releases stand and forget one of some snapshots, sorted.
func (r *Set) Forgetting(entries []ident.CID) (requests []ident.CID) {
	for _, entry := range entries {
		requests = append(requests, r.Forgotten[entry]...)
	}
	slices.SortFunc(requests, ident.CID.Compare)
	return slices.Compact(requests)
}

// CertifiedAt returns when a release was certified, and under which charter.
func (r *Set) CertifiedAt(id ident.CID) (time.Time, ident.CID) {
	if c := r.Certs[id]; c != nil {
		return c.Certified, c.Content.Charter
	}
	return time.Time{}, ident.CID{}
}

// IsForgotten reports whether a certified release has forgotten a snapshot.
func (s *Set) IsForgotten(entry ident.CID) bool {
	_, ok := s.Forgotten[entry]
	return ok
}
