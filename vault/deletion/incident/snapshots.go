package incident

import (
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// searchLimit is how long one member's lanes are searched. The next member is asked for the rest.
const searchLimit = time.Minute

// maxSnapshotBytes limits the entries of snapshots in a record. Each has a quorum's votes, so years
// of routine expiry would exceed MaxFile.
const maxSnapshotBytes = MaxFile / 4

// search looks for the entries that requests name. Without a device's rights an entry cannot be
// asked for by its name, so the lanes are read until all are found.
type search struct {
	chain  ledger.Chain
	wanted map[ident.CID]bool
	askers map[ident.PublicKey]bool
	found  map[ident.CID]ledger.Link
}

// snapshots returns the certified entries that requests name, as far as members have them.
func (x exporter) snapshots(ctx context.Context, answers []poll.Answer[heads], cases []signedCase) []ledger.Link {
	s := search{x.chain, map[ident.CID]bool{}, map[ident.PublicKey]bool{}, map[ident.CID]ledger.Link{}}
	var requests []ledger.Request
	for _, c := range cases {
		r, _ := ledger.VerifyRequest(c.Request, x.chain.ID()) // verified when it came
		s.askers[r.By], requests = true, append(requests, r)
		for _, id := range r.Targets {
			s.wanted[id] = true
		}
	}
	left := ledger.Proven(len(answers)) // so many have every certified entry between them
	for _, a := range answers {
		if a.Err == nil && left > 0 && s.inMember(ctx, x.member(a.Member), a.Value.Lanes) == nil {
			left--
		}
	}
	return fitting(s.found, requests, maxSnapshotBytes)
}

// fitting returns the requests' targets, sorted, as far as they fit into room bytes. Routine expiry
// gives way first, and then the earlier requests. An export says of each target if its entry is absent.
func fitting(found map[ident.CID]ledger.Link, requests []ledger.Request, room int) (links []ledger.Link) {
	kept := map[ident.CID]bool{}
	for _, routine := range []bool{false, true} {
		for _, r := range slices.Backward(requests) {
			if (r.Kind == ledger.RequestExpiry) != routine {
				continue
			}
			for _, id := range r.Targets {
				l, ok := found[id]
				if size := len(l.Entry.Object) + len(l.Cert); ok && !kept[id] && size <= room {
					kept[id], room = true, room-size
				}
			}
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(kept), ident.CID.Compare) {
		links = append(links, found[id])
	}
	return links
}

// inMember searches the lanes of those who asked first: most requests name a device's own snapshots.
func (s search) inMember(ctx context.Context, m member, lanes []ledger.LaneHead) error {
	ctx, cancel := context.WithTimeout(ctx, searchLimit)
	defer cancel()
	for _, asker := range []bool{true, false} {
		for _, head := range lanes {
			if s.askers[head.Lane] != asker || head.Lane == s.chain.First().Owner {
				continue
			}
			if err := s.inLane(ctx, m, head); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s search) inLane(ctx context.Context, m member, head ledger.LaneHead) error {
	for from := int64(1); from <= head.Height && len(s.wanted) > 0; {
		page, err := m.Links(ctx, s.chain.ID(), head.Lane, from, ledgerrpc.MaxLinks)
		if err != nil || len(page) == 0 {
			return err
		}
		for _, p := range page {
			if err := s.take(p); err != nil {
				return err
			}
		}
		from += int64(len(page))
	}
	return nil
}

// take verifies and keeps a link if it is wanted.
func (s search) take(encoded []byte) error {
	l, err := bareLink(encoded)
	id := l.Entry.CID()
	if err != nil || !s.wanted[id] {
		return err
	}
	if _, err := proveSnapshot(s.chain, l); err != nil {
		return err
	}
	s.found[id] = l
	delete(s.wanted, id)
	return nil
}
