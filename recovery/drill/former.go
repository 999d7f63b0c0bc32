package drill

import (
	"bytes"
	"math/rand/v2"
	"slices"

	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
)

// withOneFormer keeps a sample from costing more with each machine that was ever replaced. After a failure it keeps all
// sources, so that no sample ends an alarm by missing one.
//
// SPEC: Of the sources that a revoked device has left and a newer backup continues, a sample tests one at random.
func (r *reading) withOneFormer(all []source) []source {
	if r.Sample == 0 || len(r.retries) > 0 || r.Filter.Chooses() {
		return all
	}
	former := formerAmong(snapshotsOf(all), func(s catalog.Snapshot) bool { return r.catalog.History.Revoked[s.Link.Entry.Lane] })
	if len(former) <= 1 {
		return all
	}
	drawn := former[rand.IntN(len(former))]
	var tested []source
	for i, s := range all {
		if i == drawn || !slices.Contains(former, i) {
			tested = append(tested, s)
		} else {
			r.unsampled += s.Info.Stats.Bytes
		}
	}
	r.out.Snapshots = snapshotsOf(tested)
	r.out.Kinds.Leave("a sample tests one of those of replaced machines, and --all tests each", datakind.Snapshots)
	return tested
}

// formerAmong takes snapshots with the oldest first. It returns the positions of those that are of a revoked device,
// and whose host and paths a later one of a valid device has.
func formerAmong(snaps []catalog.Snapshot, revoked func(catalog.Snapshot) bool) (former []int) {
	for i, old := range snaps {
		continues := func(s catalog.Snapshot) bool {
			return !revoked(s) && s.Info.Host == old.Info.Host && slices.EqualFunc(s.Info.Paths, old.Info.Paths, bytes.Equal)
		}
		if revoked(old) && slices.ContainsFunc(snaps[i+1:], continues) {
			former = append(former, i)
		}
	}
	return former
}
