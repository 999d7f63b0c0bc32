//go:build slow

package friend

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/p2p/friendrpc"
)

// shown returns what an owner's run sees of a space with at most one version.
func (m *machine) shown(b *backend) (found int64, v friendrpc.Version) {
	state, err := m.open(b).State()
	m.must(err)
	page, _, err := m.open(b).List(m.t.Context(), "", "", 1)
	m.must(err)
	return state.Found, append(page, v)[0]
}

func TestRotationMarksRotAndLeavesItsLock(t *testing.T) {
	m := newMachine(t)
	m.must(m.put(m.boot()))
	var before int64
	for _, content := range []string{"y", "x"} { // a cable's fault passes
		m.must(os.WriteFile(filepath.Join(m.space.Folder(), entryName()), []byte(content), 0o600))
		for range 4 {
			m.wait(7 * day)
			m.must(m.rotate(t.Context(), m.space, m.boot().folderOf(m.space).store))
		}
		found, v := m.shown(m.boot())
		if found == before || v.Bad != (content != "x") || m.open(m.boot()).Delete(t.Context(), v.Name, v.ID) == nil {
			t.Fatalf("with %q: finding %d, %+v", content, found, v)
		}
		before = found
	}
}

func TestVanishedFolderIsShownToBothSidesAtOnce(t *testing.T) {
	m := newMachine(t)
	b := m.boot()
	m.must(m.put(b))
	m.must(os.RemoveAll(filepath.Dir(filepath.Join(m.space.Folder(), entryName()))))
	if found, _ := m.shown(b); found == 0 {
		t.Error("the owner is not told")
	}
	m.wantConcerns(nil, KindCheck)
	if isDue, err := (Check{Began: m.time, Ended: m.time}).isDue(b.folderOf(m.space).store, m.time); !isDue {
		t.Errorf("no check is due: %v", err)
	}
}
