//go:build slow

package ownstore

import (
	"os"
	"testing"

	"holdfast/node/nodeconfig"
)

func TestACapacityFollowsItsDiskUnlessTheOwnerHasSetIt(t *testing.T) {
	s := Store{Home: t.TempDir()}
	p, err := s.Apply(t.Context(), []string{t.TempDir()})
	must(t, err)
	size := capacityOf(p.Folders[0])
	for i, c := range []struct {
		name            string
		given, is, want int64 // given is 0 in a store of release 1.0.0
	}{
		{"a disk that has grown", 200 << 20, 200 << 20, size},
		{"the owner's limit", size, 123_456_789, 123_456_789},
		{"what was once free", 0, 209_698_816, size},
		{"the owner's earlier limit", 0, 500e6, 500e6},
	} {
		dir := p.NodeDir(p.Seats[i])
		must(t, nodeconfig.SetCapacity(dir, c.is))
		must(t, os.Remove(givenFile(dir, nodeconfig.MainVolume)))
		if c.given > 0 {
			must(t, noteGiven(dir, nodeconfig.MainVolume, c.given))
		}
		must(t, followDisks(t.Context(), p.Layout, p.Seats[i]))
		if config, err := nodeconfig.ReadConfig(dir); err != nil || config.Capacity != c.want {
			t.Errorf("%s: capacity %d, want %d: %v", c.name, config.Capacity, c.want, err)
		}
	}
}
