//go:build slow

package relocate

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/system/linkguard"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

func TestWhatCannotBeCopiedIsFoundWhileTheNodeRuns(t *testing.T) {
	for name, add := range map[string]func(dir string) error{
		"a dangling link":      func(dir string) error { return os.Symlink("nowhere", filepath.Join(dir, "x")) },
		"a dangling shard":     func(dir string) error { return os.Symlink("nowhere", filepath.Join(dir, "volume/shards/x")) },
		"a loop":               func(dir string) error { return os.Symlink(".", filepath.Join(dir, "notes/x")) },
		"a name in Latin-1":    func(dir string) error { return os.WriteFile(filepath.Join(dir, "caf\xe9"), nil, 0o600) },
		"a dangling spare key": func(dir string) error { return os.Symlink("nowhere", filepath.Join(dir, "keys/x")) },
	} {
		t.Run(name, func(t *testing.T) {
			top, old := room(t)
			unlock, err := nodeconfig.LockFolder(old) // the node runs
			must(t, err)
			s, _ := link(t, old, filepath.Join(top, "new"))
			must(t, add(old)) // during the first copy
			if _, err = s.Copy(t.Context()); err == nil {
				err = s.Check(t.Context())
			}
			wantError(t, err, ErrUncopyable)
			must(t, unlock())
		})
	}
}

const (
	service = 12345
	secret  = "only for root"
)

// machine has a node in "old" and an empty folder "new" of the service's user, and root's private files in "root".
type machine struct {
	t   *testing.T
	top string
}

func machineOfService(t *testing.T) machine {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	top, _ := room(t)
	m := machine{t, top}
	must(t, os.Mkdir(m.at("new"), 0o700))
	m.give("old", "disk", "new")
	for _, name := range []string{"private", "ledger/votes", "shards/aa/1", "stop"} {
		put(t, secret, top, "root", name)
	}
	must(t, os.Mkdir(m.at("root/empty"), 0o700))
	return m
}

func (m machine) at(name string) string { return filepath.Join(m.top, name) }

func (m machine) each(name string, f func(path string, info fs.FileInfo)) {
	must(m.t, filepath.Walk(m.at(name), func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			f(path, info)
		}
		return err
	}))
}

func (m machine) give(names ...string) {
	for _, name := range names {
		m.each(name, func(path string, _ fs.FileInfo) { must(m.t, os.Lchown(path, service, service)) })
	}
}

// plant puts a link of the service's user in the place of name.
func (m machine) plant(name, to string) {
	must(m.t, os.RemoveAll(m.at(name)))
	must(m.t, os.Symlink(m.at(to), m.at(name)))
	m.give(name)
}

// note changes move.json as the service's user can.
func (m machine) note(volume, path string) {
	a, err := readArrival(m.at("new"))
	must(m.t, err)
	a.Volumes[volume] = path
	text, err := json.Marshal(a)
	must(m.t, err)
	put(m.t, string(text), m.at("new"), arrivalName)
}

func (m machine) out() error { return moveOut(m.at("old"), m.at("new")).run(m.t) }

func (m machine) in() error { return open(m.t.Context(), m.at("new")) }

func (m machine) rootsFiles() map[string]string {
	all := map[string]string{}
	m.each("root", func(path string, info fs.FileInfo) {
		all[path] = fmt.Sprint(statOf(info).Uid, info.Mode(), info.Size(), info.ModTime())
	})
	return all
}

// refuses wants a step to fail, to leave root's files as they are, and to give the service's user none of their content.
func (m machine) refuses(step func() error, want error) {
	m.t.Helper()
	before := m.rootsFiles()
	err := step()
	if err == nil {
		m.t.Error("the step has succeeded")
	}
	if want != nil {
		wantError(m.t, err, want)
	}
	if after := m.rootsFiles(); !maps.Equal(before, after) {
		m.t.Errorf("root's files were\n%v, and are\n%v", before, after)
	}
	m.each("new", func(path string, info fs.FileInfo) {
		if !info.Mode().IsRegular() || statOf(info).Uid != service {
			return
		}
		text, err := os.ReadFile(path)
		if must(m.t, err); strings.Contains(string(text), secret) {
			m.t.Errorf("%s has root's secret", path)
		}
	})
}

func TestRootCopiesNothingThroughAPlantedLink(t *testing.T) {
	for name, to := range map[string]string{
		"old/notes": "root", "old/x": "root/private", "old/keys/x": "root/private", "old/volume/ledger": "root/ledger",
		"old/volume/shards/bb/0": "root/private", "disk/shards": "root/shards", "old/run": "root",
		"new": "root/empty", "new/volume": "root/empty", "new/run": "root",
	} {
		t.Run(name, func(t *testing.T) {
			m := machineOfService(t)
			m.plant(name, to)
			m.refuses(m.out, nil)
			if !canRun(m.at("old")) {
				t.Error("the node was sealed")
			}
		})
	}
}

func TestRootJudgesALinkThatIsPlantedAfterTheList(t *testing.T) {
	m := machineOfService(t)
	from, err := readSource(m.at("old"))
	must(t, err)
	m.plant("old/volume/shards/bb/0", "root/private")
	_, err = new(Sender).sendAll(t.Context(), from, []entry{{Volume: nodeconfig.MainVolume, Name: "shards/bb/0", Size: 1}})
	wantError(t, err, linkguard.ErrForeignLink)
}

func TestRootCopiesOnlyWhatTheNodesUserCanRead(t *testing.T) {
	t.Run("a shared folder as a volume", func(t *testing.T) {
		m := machineOfService(t)
		must(t, os.Chmod(m.at("root"), 0o777|fs.ModeSticky))
		must(t, os.Rename(m.at("disk/"+disk.MarkerName), m.at("root/"+disk.MarkerName)))
		config, err := nodeconfig.ReadConfig(m.at("old"))
		must(t, err)
		config.Volumes[0].Path = m.at("root")
		must(t, nodeconfig.WriteConfig(m.at("old"), config))
		m.refuses(m.out, ErrPrivate)
	})
	t.Run("a hard link", func(t *testing.T) {
		m := machineOfService(t)
		must(t, os.Link(m.at("root/private"), m.at("old/x")))
		m.refuses(m.out, ErrUncopyable)
	})
}

func TestRootOpensNothingThatWasPlantedInTheNewFolder(t *testing.T) {
	for name, plant := range map[string]func(m machine){
		"a linked volume":       func(m machine) { m.plant("new/volume", "root") },
		"a linked extra volume": func(m machine) { m.plant("new/disks/extra/volume", "root") },
		"a linked node.toml":    func(m machine) { m.plant("new/node.toml.moving", "root/private") },
		"a noted volume":        func(m machine) { m.note("more", m.at("root/empty")) },
		"a noted name": func(m machine) {
			must(m.t, os.Mkdir(m.at("root/volume"), 0o700))
			m.note("../../root", "")
		},
		"an unlisted node.toml": func(m machine) {
			must(m.t, os.Remove(m.at("new/node.toml.moving")))
			must(m.t, os.Link(m.at("root/private"), m.at("new/node.toml.moving")))
			a := arrival{dir: m.at("new")}
			entries, err := a.readManifest()
			must(m.t, err)
			must(m.t, a.writeManifest(slices.DeleteFunc(entries, func(e entry) bool { return e.Name == nodeconfig.ConfigName })))
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := machineOfService(t)
			must(t, m.out())
			plant(m)
			m.refuses(m.in, nil)
		})
	}
}

func TestRootReceivesIntoNoVolumeThatTheUserHasNoted(t *testing.T) {
	for _, path := range []string{"root", "root/empty", "root/missing"} {
		m := machineOfService(t)
		must(t, m.out())
		m.note("extra", m.at(path))
		m.refuses(m.out, ErrForeignVolume)
	}
}

func TestLinkedFoldersAndVolumesMove(t *testing.T) {
	for _, linker := range []int{0, service} {
		m := machineOfService(t)
		want := promises(t, m.at("old"))
		must(t, os.Mkdir(m.at("new/volume"), 0o700))
		must(t, os.Lchown(m.at("new/volume"), linker, linker))
		for i, name := range []string{"old/volume", "old/notes", "old", "disk", "new/volume", "new"} {
			behind := m.at(fmt.Sprint("behind", i))
			must(t, os.Rename(m.at(name), behind))
			must(t, os.Symlink(behind, m.at(name)))
			must(t, os.Lchown(m.at(name), linker, linker))
		}
		must(t, os.WriteFile(m.at("old/roster"), []byte("written with sudo"), 0o600))
		must(t, os.Chmod(m.at("old/roster"), 0o644))
		first := moveOut(m.at("old"), m.at("new"))
		first.out, first.volumes = false, map[string]string{"extra": m.at("mount/extra")}
		must(t, first.run(t))
		must(t, m.out())
		must(t, m.in())

		for _, name := range []string{"behind4", "behind5", "mount/extra"} {
			m.each(name, func(path string, info fs.FileInfo) {
				if info.Mode()&fs.ModeSymlink == 0 && statOf(info).Uid != service {
					t.Errorf("with links of user %d, %s was not handed over", linker, path)
				}
			})
		}
		must(t, os.Remove(m.at("new/volume")))
		must(t, os.Rename(m.at("behind4"), m.at("new/volume")))
		wantPromises(t, m.at("new"), want)
	}
}

// The package's user gets a folder that root has made only while it is opened.
func TestAFolderThatChangesHandsTakesItsVolumesAlong(t *testing.T) {
	m := machineOfService(t)
	move := moveOut(m.at("old"), m.at("made"))
	move.volumes = map[string]string{"extra": m.at("extra")}
	must(t, move.run(t))
	must(t, Open(t.Context(), move.to, func(*nodeconfig.Config) error { return os.Chown(move.to, service, service) }))
	m.each("extra", func(path string, info fs.FileInfo) {
		if statOf(info).Uid != service {
			t.Errorf("%s was not handed over", path)
		}
	})
}

func TestAResumedMoveHandsOverOnlyWhatItHasBrought(t *testing.T) {
	m := machineOfService(t)
	first := moveOut(m.at("old"), m.at("new"))
	first.out = false
	must(t, first.run(t))
	must(t, os.Mkdir(m.at("his"), 0o700))
	m.give("his")
	put(t, secret, m.top, "his/roots/private")
	put(t, secret, m.top, "new/private")
	m.plant("new/volume", "his")
	must(t, m.out())
	must(t, m.in())
	for name, want := range map[string]uint32{"his/roots": 0, "his/roots/private": 0, "new/private": 0, "his/ledger": service, "his/ledger/votes": service} {
		info, err := os.Lstat(m.at(name))
		if must(t, err); statOf(info).Uid != want {
			t.Errorf("%s belongs to %d, want %d", name, statOf(info).Uid, want)
		}
	}
}

func TestANodeThatCouldNotReadItsFilesIsNotOpened(t *testing.T) {
	m := machineOfService(t)
	must(t, os.Chown(m.at("new"), 0, 0))
	must(t, m.out())
	must(t, os.Chown(m.at("new"), service, service))
	m.refuses(m.in, nil)
	m.give("new")
	must(t, m.in())
}
