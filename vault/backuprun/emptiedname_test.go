//go:build slow

package backuprun

import (
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// A disk that is not mounted is missed also where the machine is called otherwise than the night
// before, as a container is. What one of several machines lacks, which are backed up from here under
// their names, is nothing to miss for another one.
func TestHeldUnderAnotherName(t *testing.T) {
	s := heldSession(t)
	for i, night := range []struct {
		host, path   string
		held, before bool
	}{
		{"pod-1", "/data", true, false},
		{"pod-2", "/data", true, true},
		{"pod-3", "/other", true, false},
		{"pod-4", "/data", false, true}, // emptied on purpose
		{"pod-5", "/data", false, false},
		{"web", "/mnt", true, false},
		{"db", "/mnt", false, true}, // on purpose as well
		{"web", "/mnt", true, true},
		{"db", "/mnt", false, false},
	} {
		c := &pathNotes{pathSession: s, notes: s.notes, common: snapshot.Snapshot{Host: night.host, Paths: [][]byte{[]byte(night.path)}}}
		if got := c.heldBefore()[c.pathID(night.path)]; got != night.before {
			t.Errorf("backup %d, of %s: it held files before is %v", i, night.host, got)
		}
		now := filled{}
		if night.held {
			now.add(c.pathID(night.path))
		}
		c.keepHeld(now, nil, nil)
	}
}

// A backup that leaves a disk out, or is told that it may be empty, changes what other jobs of the same
// folder know of their disks only in what it was told.
func TestHeldByOtherRules(t *testing.T) {
	s := heldSession(t)
	exclude, err := snapshot.NewMatcher([]string{"/srv/disk"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	all, without, one := archiver.Options{}, archiver.Options{Exclude: exclude}, archiver.Options{OneFileSystem: true}
	for i, run := range []struct {
		rules                archiver.Options
		before, held, allows bool
	}{
		{rules: all, held: true},
		{rules: without, before: true}, // which it does not ask about
		{rules: one},
		{rules: all, before: true, held: true},
		{rules: without},
		{rules: without, allows: true},
		{rules: all},
	} {
		c := &pathNotes{pathSession: s, notes: s.notes, job: Backup{Archive: run.rules}, common: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte("/srv")}}}
		disk := c.pathID("/srv/disk")
		if got := c.heldBefore()[disk]; got != run.before {
			t.Errorf("backup %d: a disk was there before is %v", i, got)
		}
		now, meant := filled{}, filled{}
		if run.held {
			now.add(disk)
		}
		if run.allows {
			meant.add(disk)
		}
		c.keepHeld(now, meant, nil)
	}
}

// A job misses a disk that only another job of the same folder has seen, unless it leaves disks out.
func TestDiskOfAnotherJobIsMissed(t *testing.T) {
	s, disk := heldSession(t), t.TempDir()
	job := func(rules archiver.Options) *pathNotes {
		return &pathNotes{pathSession: s, notes: s.notes, job: Backup{Archive: rules}, common: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte("/")}}}
	}
	weekly, one, nightly := job(archiver.Options{}), job(archiver.Options{OneFileSystem: true}), job(archiver.Options{ExcludeCaches: true})
	weekly.keepHeld(filled{}, nil, nil)
	one.keepHeld(filled{}, nil, nil)
	nightly.keepHeld(filled{nightly.pathID(disk): true}, nil, nil)
	if missed, left := weekly.wasMounted()(disk), one.wasMounted()(disk); !missed || left {
		t.Errorf("the disk is missed: %v; with --one-file-system: %v", missed, left)
	}
	gone := filepath.Join(disk, "gone")
	nightly.keepHeld(filled{nightly.pathID(disk): true, nightly.pathID(gone): true}, nil, nil)
	if !weekly.wasMounted()(gone) {
		t.Error("a disk whose mount point has gone with it is not missed")
	}
	if err := os.WriteFile(disk+"/excluded", []byte("data"), 0o600); err != nil {
		t.Fatal(err)
	}
	if weekly.wasMounted()(disk) {
		t.Error("a disk is missed of which this job selects nothing")
	}
}

// notedSession is a session whose backups share one reading of the notes.
type notedSession struct {
	session
	notes *sourceNotes
}

func heldSession(t *testing.T) notedSession {
	s := vault.Over(&replica.Replica{Home: local.Home{Dir: t.TempDir()}, Profile: local.Profile{Name: "shop"}})
	if err := os.MkdirAll(s.Replica.Home.VaultDir("shop"), 0o700); err != nil {
		t.Fatal(err)
	}
	return notedSession{sessionOf(s), sessionOf(s).openNotes()}
}

// withDisk backs up /srv, and reports whether a disk below it was known before.
func withDisk(s notedSession, host string) bool {
	c := &pathNotes{pathSession: s, notes: s.notes, common: snapshot.Snapshot{Host: host, Paths: [][]byte{[]byte("/srv")}}}
	disk := c.pathID("/srv/disk")
	known := c.heldBefore()[disk]
	c.keepMountPoints([]string{"/srv/disk"})
	c.keepHeld(filled{disk: true}, nil, nil)
	return known
}

func TestMountUnderAnotherName(t *testing.T) {
	s := heldSession(t)
	if withDisk(s, "pod-1") || !withDisk(s, "pod-2") {
		t.Error("a disk is not known from the last backup under another host name")
	}
}

func TestLongListLeavesOtherJobsTheirDisks(t *testing.T) {
	race.Skip(t, race.Sequential)
	s := heldSession(t)
	withDisk(s, "web")
	list, folders := &pathNotes{pathSession: s, notes: s.notes, common: snapshot.Snapshot{Host: "web"}}, filled{}
	for i := range mostHeldBytes / heldRow / 3 {
		path := "/photos/" + strconv.Itoa(i)
		list.common.Paths = append(list.common.Paths, []byte(path))
		folders.add(list.pathID(path))
	}
	list.keepHeld(folders, nil, nil)
	if !withDisk(s, "web") {
		t.Error("the list has displaced the disk of another job")
	}
	if !list.heldBefore()[list.pathID("/photos/0")] {
		t.Error("the list does not know its own folders")
	}
}

// A job that excludes the disk does not hide it from the next one under another host name.
func TestMountUnderAnotherNameAfterAnotherJob(t *testing.T) {
	s := heldSession(t)
	withDisk(s, "pod-1")
	other := &pathNotes{pathSession: s, notes: s.notes, common: snapshot.Snapshot{Host: "pod-2", Paths: [][]byte{[]byte("/srv")}}}
	other.keepHeld(filled{}, nil, &snapshot.Omitted{Exclude: [][]byte{[]byte("/srv/disk")}})
	if !withDisk(s, "pod-3") {
		t.Error("the disk is forgotten")
	}
	other.keepHeld(filled{}, nil, nil)
	if withDisk(s, "pod-4") {
		t.Error("a job that covers the disk cannot drop it")
	}
}

// A machine returns to an earlier name, under which it did not have the disk yet. Machines that share a
// profile look the same, and have to allow that only once.
func TestDiskUnderAnEarlierName(t *testing.T) {
	s, disk := heldSession(t), t.TempDir()
	for i, run := range []struct {
		host                    string
		mounted, allows, missed bool
	}{
		{host: "a"}, {host: "b", mounted: true}, {host: "b", mounted: true},
		{host: "a", missed: true}, {host: "a", allows: true, missed: true},
		{host: "b", mounted: true}, {host: "a"},
	} {
		c := &pathNotes{pathSession: s, notes: s.notes, common: snapshot.Snapshot{Host: run.host, OwnName: true, Paths: [][]byte{[]byte(filepath.Dir(disk))}}}
		missed := !run.mounted && c.wasMounted()(disk)
		if missed != run.missed {
			t.Errorf("run %d: the disk is missed: %v", i, missed)
		}
		now, meant := filled{}, filled{}
		if run.allows {
			meant.add(c.pathID(disk))
		} else if run.mounted || missed {
			now.add(c.pathID(disk))
			c.keepMountPoints([]string{disk})
		}
		c.keepHeld(now, meant, nil)
	}
}

// A job is given one more exclusion while its disk is not mounted, after a job that leaves the disk out.
func TestDiskIsMissedByAChangedJob(t *testing.T) {
	s, disk := heldSession(t), t.TempDir()
	job := func(rules archiver.Options) *pathNotes {
		return &pathNotes{pathSession: s, notes: s.notes, job: Backup{Archive: rules}, common: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte("/")}}}
	}
	weekly, nightly, changed := job(archiver.Options{}), job(archiver.Options{OneFileSystem: true}), job(archiver.Options{ExcludeCaches: true})
	held := filled{weekly.pathID(disk): true}
	weekly.keepHeld(maps.Clone(held), nil, nil)
	nightly.keepHeld(filled{}, nil, nil)
	if !changed.wasMounted()(disk) {
		t.Error("the disk is not missed")
	}
	weekly.keepHeld(filled{}, held, nil)
	if changed.wasMounted()(disk) {
		t.Error("the disk is missed after --allow-empty")
	}
}

// Earlier releases kept the rows and the mount points in files of their own.
func TestSeparateNotesAreTakenOver(t *testing.T) {
	s := heldSession(t)
	withDisk(s, "pod-1")
	old, dir := s.notes.read(), s.notes.dir
	must(t, os.Remove(filepath.Join(dir, "censuses")))
	must(t, os.WriteFile(filepath.Join(dir, "held"), old.Held, 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "mounts"), old.Mounts, 0o600))
	for _, host := range []string{"pod-2", "pod-3"} {
		s.notes = s.openNotes()
		known := withDisk(s, host)
		if files, _ := os.ReadDir(dir); !known || len(files) != 1 {
			t.Errorf("%s: the disk is known: %v, and the files are %v", host, known, files)
		}
	}
}
