package restorer

import (
	"testing"

	"holdfast/snapshot"
)

func TestHowManyJobsWait(t *testing.T) {
	one := &place{}
	for name, c := range map[string]struct {
		job         func() *restoreJob
		least, most int
	}{
		"small files of one folder": {func() *restoreJob { return &restoreJob{dir: one} }, 4000, aheadRoom},
		"a folder for each":         {func() *restoreJob { return &restoreJob{dir: &place{}} }, 128, 128},
		"long attributes": {func() *restoreJob {
			return &restoreJob{dir: one, node: snapshot.Node{Xattrs: []snapshot.Xattr{{Value: make([]byte, 64<<10)}}}}
		}, 128, 128},
	} {
		r, jobs := &restoring{}, 0
		for room := aheadRoom - r.weigh(c.job()); room >= 0; room -= r.weigh(c.job()) {
			jobs++
		}
		if jobs < c.least || jobs > c.most {
			t.Errorf("%s: %d jobs wait", name, jobs)
		}
	}
}
