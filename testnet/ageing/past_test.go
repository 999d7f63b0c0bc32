//go:build slow

package ageing

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/book"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
	"holdfast/vault"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// past makes the snapshots that have been deleted by the end, and their automatic expiries. It signs with the real
// keys and hands the certificates to the members' stores, as catching up does. The bodies have the shape of
// the first, real one. Their shards are never made: holders would have erased them.
type past struct {
	w     *world
	lane  *ledgertest.Lane
	seats []seat // in the charter's order
	first ledger.Entry
	model ledger.SnapshotBody // of first
}

// seat is a member whose node does not run.
type seat struct {
	config member.Config
	vote   ident.PrivateKey // for this vault
}

// event is what one step has added to the ledger. Votes and consents are in the order of the seats.
type event struct {
	at       time.Time
	step     ledgertest.Step
	votes    []ident.Signed // none if there is no step
	request  ident.Signed
	release  []byte
	consents []ident.Signed // none if there is no release
}

// expiring is a snapshot with the segments that go with it.
type expiring struct {
	entry    ident.CID
	segments []ident.CID
}

func newPast(w *world, s *vault.Session, first history.Link) *past {
	p := &past{w: w, first: first.Entry, model: must(segments.SnapshotBody(w.t.Context(), s.Replica, first))}
	v := &ledgertest.Vault{Charter: s.Replica.Charter()}
	for _, m := range v.Charter.Members {
		for _, name := range w.net.Names() {
			dir := w.net.NodeDir(name)
			if keys := must(identity.ReadKeys(dir)); keys.Cert.Node == m.Node {
				dir = filepath.Join(dir, nodeconfig.VolumeName, nodeconfig.LedgerName)
				v.Members = append(v.Members, ledgertest.Member{Node: keys.Node, Vote: keys.Vote, Certificate: keys.Signed})
				p.seats = append(p.seats, seat{member.Config{Dir: dir, Operator: m.Operator, Node: m.Node, Vote: keys.Vote}, voteKey(dir, m.Vote)})
			}
		}
	}
	p.lane = v.Lane(s.Replica.Profile.Device)
	p.lane.Height, p.lane.Head, p.lane.Count = 1, first.CID, int64(len(p.model.Segments))
	return p
}

func voteKey(dir string, public ident.PublicKey) ident.PrivateKey {
	var file struct {
		Seed [32]byte `cbor:"seed"`
	}
	return ident.NewPrivateKey(must(&file, wire.Decode(must(os.ReadFile(filepath.Join(dir, "keys", hex.EncodeToString(public[:])))), &file)).Seed)
}

// replay brings all stores up to the world's age, but for the snapshots that are still kept then.
func (p *past) replay() {
	var group errgroup.Group
	feeds := make([]chan event, len(p.seats))
	for i := range feeds {
		feeds[i] = make(chan event, 64)
		group.Go(func() error {
			err := p.feed(i, feeds[i])
			for range feeds[i] {
			}
			return err
		})
	}
	kept := []expiring{{entry: p.lane.Head}} // its segments stay in use
	for step := 1; step <= p.w.age; step++ {
		e := event{at: p.w.timeOf(step)}
		if step < p.w.age-p.w.expiry {
			p.commit(&e)
			kept = append(kept, expiring{e.step.Entry.CID(), e.step.Segments()})
		}
		if step > p.w.expiry {
			p.expire(&e, kept[0])
			kept = kept[1:]
		}
		for _, feed := range feeds {
			feed <- e
		}
	}
	for _, feed := range feeds {
		close(feed)
	}
	check(group.Wait())
}

func (p *past) commit(e *event) {
	count := len(p.model.Segments)
	c := p.lane.Commit("past", count)
	c.Body.Sealed, c.Source, c.Clock = p.model.Sealed, p.first.Source, ledger.Millis(e.at)
	for i := range c.Receipts {
		c.Receipts[i].Time, c.Receipts[i].Until = c.Clock, ledger.Millis(e.at.AddDate(0, 0, 8))
	}
	needed := ledger.Spans{{Count: int64(count)}}.Union(ledger.Spans{{First: p.lane.Count, Count: int64(count)}})
	c.Refs = ledger.Set{Lane: p.first.Lane}.With(p.first.Lane, ident.CID{}, needed).Full()
	e.step = p.lane.Finish(c)
	p.lane.Advance(e.step)
	for _, s := range p.seats {
		vote := ledger.Vote{Place: e.step.Propose().Place, Entry: e.step.Entry.CID(), Operator: s.config.Operator, Clock: c.Clock}
		e.votes = append(e.votes, must(ledger.SignVote(s.vote, vote)))
	}
}

func (p *past) expire(e *event, x expiring) {
	v := p.lane.Vault
	request := v.DraftRequest(ledger.RequestExpiry, x.entry)
	request.Clock = ledger.Millis(e.at)
	e.request = must(ledger.SignRequest(p.lane.Key, request))
	e.release = v.Release(e.request.CID(), x.segments...)
	for _, s := range p.seats {
		consent := ledger.Consent{Vault: v.ID(), Charter: v.Charter.CID(), Release: ident.SumDagCBOR(e.release), Operator: s.config.Operator, Clock: request.Clock}
		e.consents = append(e.consents, must(ledger.SignConsent(s.vote, consent)))
	}
}

// askEvery is after how many releases a store is asked about them, as holders do. It then records those as
// permanent whose trash time is over.
const askEvery = 200

// feed hands events to the store of one seat. Its certificates are those of the other three: a store that
// meets a vote of its own which it does not remember stops signing.
func (p *past) feed(i int, events <-chan event) (err error) {
	var clock atomic.Int64
	clock.Store(ledger.Millis(p.w.timeOf(1)))
	config := p.seats[i].config
	config.Now = func() time.Time { return ledger.Time(clock.Load()) }
	store, err := member.Open(config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	id := p.first.Vault
	var releases []ident.CID
	for e := range events {
		clock.Store(ledger.Millis(e.at))
		if e.votes != nil {
			cert := must(wire.Encode(ledger.Certificate{V: 1, Entry: e.step.Entry.CID(), Votes: without(e.votes, i)}))
			err = store.Adopt(id, ident.PublicKey{}, ledger.Link{V: 1, Entry: e.step.Signed, Cert: cert, Body: e.step.Body})
		}
		if e.consents != nil && err == nil {
			cert := must(wire.Encode(ledger.ReleaseCertificate{V: 1, Release: e.release, Consents: without(e.consents, i)}))
			err = errors.Join(store.Release(id, cert), store.Request(id, e.request, ident.Signed{}))
			releases = append(releases, ident.SumDagCBOR(e.release))
		}
		if len(releases) == askEvery && err == nil {
			_, err = store.Standing(id, [16]byte{}, releases)
			releases = nil
		}
		if err != nil {
			return fmt.Errorf("member %d at %v: %w", i, e.at, err)
		}
	}
	return p.markRead(store, config)
}

// markRead notes that a node has read the other members' releases up to the trash time before the first real
// backup, as it would have hour by hour. All stores number them alike, by their clocks.
func (p *past) markRead(store *member.Store, config member.Config) error {
	id, trash := p.first.Vault, p.lane.Vault.Charter.Terms().Trash
	page, err := store.Released(id, ledger.Millis(p.w.timeOf(p.w.age-p.w.expiry-1).Add(-trash)), 1)
	if err != nil || len(page) == 0 {
		return err
	}
	name := ledger.FingerprintOf(must(ledger.ReadReleaseCertificate(page[0].Cert)).CID())
	holder, err := book.Open(filepath.Join(filepath.Dir(config.Dir), volume.BookName), book.Hold, config.Now)
	if err != nil {
		return err
	}
	for _, s := range p.seats {
		err = errors.Join(err, holder.SetCursor(id, s.config.Operator, page[0].Seq+1),
			store.SetBookmark(id, member.OfReleases, s.config.Operator, ledger.Bookmark{Number: page[0].Seq, Tag: [8]byte(name[:])}))
	}
	return errors.Join(err, holder.Close())
}

func without(words []ident.Signed, i int) []ident.Signed {
	return slices.Concat(words[:i], words[i+1:])
}
