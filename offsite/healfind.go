package offsite

import (
	"context"
	crand "crypto/rand"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault"
	"holdfast/vault/content"
)

// This file finds the segments of which the vault has too few shards. A vault of any size that has lost nothing
// costs two requests to each holder.

// askedFor is how many segments each run asks for by name. That finds losses which their holders have not noticed yet.
const askedFor = 256

// shelves asks a vault's holders.
type shelves struct {
	session *vault.Session
	custody *custody.Map
	silent  []atomic.Bool // by holder; it is asked nothing more
	undone  content.Returning
}

func newShelves(session *vault.Session, m *custody.Map) *shelves {
	v := &shelves{session, m, make([]atomic.Bool, len(m.Holders())), content.ReturningIn(session.Replica.Releases, session.Replica.Options.Now)}
	for _, answer := range session.Replica.Heard() {
		for _, number := range m.Of(answer.Member.Node) {
			v.silent[number].Store(answer.Err != nil)
		}
	}
	return v
}

func (v *shelves) node(number int) ident.PublicKey { return v.custody.Holders()[number].Node }

// eachHolder calls a function for those that answer, side by side.
func (v *shelves) eachHolder(do func(number int)) {
	var numbers []int
	for number := range v.silent {
		if !v.silent[number].Load() {
			numbers = append(numbers, number)
		}
	}
	fan.Map(numbers, atOnce, func(number int) bool { do(number); return true })
}

// findShort returns the short ones among some segments, sorted. One that is found by chance has all looked at.
func (v *shelves) findShort(ctx context.Context, needed []segment, readAll bool) ([]placedSegment, error) {
	ids := make([]ident.CID, len(needed))
	for i, s := range needed {
		ids[i] = s.ID
	}
	if len(ids) > askedFor && !readAll {
		rand.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		if !slices.ContainsFunc(v.ask(ctx, ids[:askedFor]), placedSegment.isShort) {
			ids = v.unlisted(ctx, ids)
		}
	}
	slices.SortFunc(ids, ident.CID.Compare)
	var short []placedSegment
	for some := range slices.Chunk(ids, askedFor) {
		placed := v.ask(ctx, some)
		if readAll {
			if err := describe(ctx, v.session, placed); err != nil {
				return nil, err
			}
			fan.Map(placed, atOnce, func(s placedSegment) bool { return v.read(ctx, s) != nil })
		}
		short = append(short, slices.DeleteFunc(placed, func(s placedSegment) bool { return !s.isShort() })...)
	}
	return short, ctx.Err()
}

// unlisted returns the segments for which the holders' inventories do not vouch with k shards.
func (v *shelves) unlisted(ctx context.Context, ids []ident.CID) []ident.CID {
	expected := v.custody.ExpectedAll()
	agrees := make([][custody.Buckets]bool, len(expected))
	v.eachHolder(func(number int) {
		if expected[number].Shards == 0 {
			return
		}
		differing := expected[number].Differ(v.inventory(ctx, v.node(number)))
		for bucket := range agrees[number] {
			agrees[number][bucket] = !slices.Contains(differing, bucket)
		}
	})
	return slices.DeleteFunc(ids, func(id ident.CID) bool {
		s, _ := v.custody.Find(id)
		listed, bucket := 0, custody.Row{Digest: id.Hash()}.Bucket()
		for _, number := range s.Held {
			if number != custody.Nowhere && agrees[number][bucket] {
				listed++
			}
		}
		return listed >= s.Code.K
	})
}

// inventory returns a holder's digests, or nil, which agrees with nothing.
func (v *shelves) inventory(ctx context.Context, node ident.PublicKey) []byte {
	ctx, cancel := pace.Within(ctx, poll.AskLimit)
	defer cancel()
	var nonce shardrpc.Nonce
	crand.Read(nonce[:]) // never fails
	known, unreached := v.session.Replica.Host.Node(ctx, node)
	signed, unanswered := v.session.Replica.Holder(node).Inventory(ctx, nonce)
	inv, unsigned := ledger.VerifyInventory(signed, known.Certificate, v.session.Replica.Vault(), nonce)
	if errors.Join(unreached, unanswered, unsigned) != nil {
		return nil
	}
	return inv.Buckets
}

// ask has each holder say which shards of some segments it has.
func (v *shelves) ask(ctx context.Context, ids []ident.CID) (all []placedSegment) {
	refs, states := map[int][]shardrpc.Ref{}, map[int][]*shardState{}
	for _, id := range ids {
		s, found := v.custody.Find(id)
		if !found {
			continue
		}
		placed := placedSegment{Segment: s, states: make([]shardState, len(s.Held))}
		for row, number := range s.Held {
			refs[number] = append(refs[number], shardrpc.Ref{Segment: id, Index: row})
			states[number] = append(states[number], &placed.states[row])
		}
		all = append(all, placed)
	}
	v.eachHolder(func(number int) { v.askHolder(ctx, number, refs[number], states[number]) })
	return all
}

// askHolder halves a question that fails at a disk, since one bad sector fails all of it.
//
// SPEC: Right after an undo a run waits for the holders, as a restore does. It then heals what they still lack.
func (v *shelves) askHolder(ctx context.Context, number int, refs []shardrpc.Ref, states []*shardState) {
	if len(refs) == 0 || v.silent[number].Load() {
		return
	}
	limited, cancel := context.WithTimeout(ctx, poll.WriteLimit)
	has, err := v.undone.Await(v.session.Replica.Holder(v.node(number))).Has(limited, refs)
	cancel()
	switch half := len(refs) / 2; {
	case err == nil:
		for i, state := range states {
			*state = missing
			if has[i] {
				*state = present
			}
		}
	case !isShardLost(err):
		v.silent[number].Store(true)
	case half == 0:
		*states[0] = missing
	default:
		v.askHolder(ctx, number, refs[:half], states[:half])
		v.askHolder(ctx, number, refs[half:], states[half:])
	}
}

// isShardLost reports whether a holder has answered, and cannot give a shard.
func isShardLost(err error) bool {
	return slices.ContainsFunc([]error{shardrpc.ErrNotFound, shardrpc.ErrCorrupt, shardrpc.ErrLied, shardrpc.ErrInternal}, func(lost error) bool {
		return errors.Is(err, lost)
	})
}

// read returns up to k verified rows of a described segment by their indexes, and corrects the states of those that fail.
func (v *shelves) read(ctx context.Context, s placedSegment) [][]byte {
	rows, good := make([][]byte, s.Code.N), 0
	for _, row := range s.rows(present) {
		if good == s.Code.K {
			break
		}
		switch content, err := v.get(ctx, s, row); {
		case err == nil:
			rows[row], good = content, good+1
		case isShardLost(err):
			s.states[row] = missing
		default:
			s.states[row] = unknown
		}
	}
	return rows
}

func (v *shelves) get(ctx context.Context, s placedSegment, row int) ([]byte, error) {
	ref := shardrpc.Ref{Segment: s.CID, Index: row}
	return v.session.Replica.Holder(v.node(s.Held[row])).Get(ctx, ref, s.descriptor.Shards[row], s.RowSize, nil)
}
