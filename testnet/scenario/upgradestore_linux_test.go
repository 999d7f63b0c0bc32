//go:build slow

package scenario

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/version"
	"holdfast/node"
	"holdfast/store/seats"
)

// A store of an earlier release is upgraded under backups and S3 writes, and each release's clients use the other's
// nodes. What the clients saw is linearizable, and a new machine finds all that was acknowledged.
func TestOwnStoreUpgrade(t *testing.T) {
	if *earlier == "" {
		t.Skip("needs the program of an earlier release: .ci/run upgrade")
	}
	u := newStoreUpgrade(t)
	u.store(func() {})
	for i, step := range []struct {
		do    func()
		nodes string // their release afterwards
	}{
		{func() { u.switchMachine(program) }, u.releaseOfNodes()},
		{u.restartStore, version.Number},
		{func() { u.switchMachine(*earlier) }, version.Number},
		{func() { u.switchMachine(program) }, version.Number},
	} {
		u.round(step.do)
		u.readLarge()
		if got := u.releaseOfNodes(); got != step.nodes {
			t.Fatalf("after step %d the nodes run %s, not %s", i, got, step.nodes)
		}
	}
	u.moveDisks()
	u.checkAll()
	u.readLarge()
	must(t, u.RestoreAll(t.Context()))
}

// storeUpgrade is an upgrade whose world has a store on two folders in place of a network.
type storeUpgrade struct {
	upgrade
	storeFlags []string
}

func newStoreUpgrade(t *testing.T) *storeUpgrade {
	dir := t.TempDir()
	tree, err := NewTree(filepath.Join(dir, "tree"), newSeed(t))
	must(t, err)
	must(t, tree.Change())
	w := &World{dir: dir, Tree: tree, Kit: filepath.Join(dir, "kit.txt"), Machine: Machine{Program: *earlier, Dir: filepath.Join(dir, "machine")}}
	u := &storeUpgrade{
		upgrade:    upgrade{killStory: newKillStoryIn(t, w), large: map[string][]byte{}},
		storeFlags: []string{"--store", filepath.Join(dir, "a"), "--store", filepath.Join(dir, "b")},
	}
	t.Cleanup(func() { u.command("store", "stop") })
	setup := []string{"setup", tree.Dir, "--kit", w.Kit, "--yes", "--no-schedule", "--no-notify", "--no-guardians"}
	u.command(append(setup, u.storeFlags...)...)
	u.openBucket()
	return u
}

// command wants the machine's program to succeed. It also works while the test cleans up.
func (u *storeUpgrade) command(args ...string) {
	u.t.Helper()
	r, err := u.Machine.Run(context.Background(), args...)
	wantCode(u.t, r, err, 0)
}

// releaseOfNodes asks the first seat, since one process runs all of them.
func (u *storeUpgrade) releaseOfNodes() (number string) {
	layout, err := seats.Load(u.Machine.Home())
	must(u.t, err)
	u.await("a seat reports its release", func() bool {
		status, err := node.Ask(u.t.Context(), layout.NodeDir(layout.Seats[0]))
		if err == nil {
			number = version.WithoutCommit(status.Version)
		}
		return err == nil
	})
	return number
}

// restartStore lets a backup start the nodes anew. The gateway is killed, so that they find open logs.
func (u *storeUpgrade) restartStore() {
	u.gateway.Load().kill()
	u.command("store", "stop")
	u.complete(u.t)
	u.store(func() { u.serve() })
}

// moveDisks destroys the machine's home and cache. It then takes over with the folders and the kit.
func (u *storeUpgrade) moveDisks() {
	u.gateway.Load().kill()
	u.command("store", "stop")
	must(u.t, os.RemoveAll(u.Machine.Dir))
	u.serve(slices.Concat(u.storeFlags, []string{"--take-over", "--phrase-file", u.Kit})...)
	u.await("the new gateway is ready", u.gateway.Load().ready.Load)
	u.addKey()
	u.await("the gateway knows the key", func() bool { return u.send(http.MethodHead, "", nil, nil).status == http.StatusOK })
}
