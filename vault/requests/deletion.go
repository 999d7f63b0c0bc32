package requests

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/poll"
)

// Deletion is what a certified request has taken out of the list of snapshots.
type Deletion struct {
	Request   ident.CID
	Snapshots int
	At        time.Time // when members last released something by it
	Until     time.Time // so long enough members take it back, by their clocks; zero: no more
	Unknown   bool      // too few members have told until when
}

// Deletions asks the members until when the snapshots that were deleted can be brought back.
// Those that go for good last come first.
func (desk *Desk) Deletions(ctx context.Context) []Deletion {
	count := map[ident.CID]int{}
	for _, request := range desk.Releases.Forgotten {
		count[request]++
	}
	releases, last := map[ident.CID][]ident.CID{}, map[ident.CID]time.Time{}
	for id, c := range desk.Releases.Certs {
		request := c.Content.Request
		if !c.Forgets() || count[request] == 0 {
			continue
		}
		releases[request] = append(releases[request], id)
		if c.Certified.After(last[request]) {
			last[request] = c.Certified
		}
	}
	var all []ident.CID
	for _, asked := range releases {
		all = append(all, asked...)
	}
	until, known := UndoneUntil(ctx, desk.Council(), all)
	var out []Deletion
	for request, n := range count {
		d := Deletion{Request: request, Snapshots: n, At: last[request], Unknown: !known}
		for i, id := range releases[request] {
			if at := until[id].Quorum; i == 0 || at.Before(d.Until) {
				d.Until = at
			}
		}
		out = append(out, d)
	}
	slices.SortFunc(out, func(a, b Deletion) int {
		return cmp.Or(b.Until.Compare(a.Until), b.At.Compare(a.At), a.Request.Compare(b.Request))
	})
	return out
}

// UndoEnd is until when members say that they take a release back.
type UndoEnd struct {
	Quorum  time.Time // so long a quorum does; a liar in it can name an earlier time
	Vouched time.Time // so long f+1 do, of whom one is honest
}

// UndoneUntil returns, for each release that a quorum could take back, until when it could;
// false if no quorum answers.
func UndoneUntil(ctx context.Context, c poll.Council, releases []ident.CID) (out map[ident.CID]UndoEnd, known bool) {
	out = map[ident.CID]UndoEnd{}
	for asked := range slices.Chunk(releases, ledger.MaxStates) {
		ends := make([][]int64, len(asked))
		said := c.ReleaseStates(ctx, asked)
		if len(said) < c.Quorum() {
			return nil, false
		}
		for _, st := range said {
			for i := range st.States {
				ends[i] = append(ends[i], st.States[i].Until)
			}
		}
		for i, id := range asked {
			slices.Sort(ends[i])
			if at := len(ends[i]) - c.Quorum(); at >= 0 && ends[i][at] > 0 {
				out[id] = UndoEnd{ledger.Time(ends[i][at]), ledger.Time(ends[i][len(ends[i])-1-c.InForce.Faults()])}
			}
		}
	}
	return out, true
}
