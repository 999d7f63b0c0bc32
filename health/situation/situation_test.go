//go:build slow

package situation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"holdfast/internal/dev/jargon"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/placement/holdings"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/settings"
	"holdfast/store/seats"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// twoDisks makes the files of a store that has two seats in each of two folders.
func twoDisks(t *testing.T) (home string, l seats.Layout, ch ledger.Charter) {
	home, l = t.TempDir(), seats.Layout{Store: "3fa2b1c9", Generation: 1}
	for i, id := range []string{"a", "b"} {
		l.Folders = append(l.Folders, seats.Folder{ID: id, Path: t.TempDir(), Disk: i + 1})
	}
	ch.Network = l.Network()
	err := os.Mkdir(seats.HomeDir(home), 0o700)
	for i := range l.Seats {
		f := l.Folders[i%2]
		l.Seats[i] = seats.Seat{Number: i + 1, Folder: f.ID, Port: 12000 + i}
		ch.Members = append(ch.Members, ledger.Member{Name: l.Seats[i].Name(), Zone: l.ZoneOf(l.Seats[i]).String()})
		err = errors.Join(err, os.MkdirAll(l.NodeDir(l.Seats[i]), 0o700), os.WriteFile(filepath.Join(f.Dir(), "folder-"+f.ID), nil, 0o600))
	}
	if err := errors.Join(err, seats.File{Layout: l}.Write(seats.HomeDir(home))); err != nil {
		t.Fatal(err)
	}
	return home, l, ch
}

func TestEachFaultHasItsCauseAndStep(t *testing.T) {
	fails := func(why error) func(string, seats.Layout) error {
		return func(home string, l seats.Layout) error {
			return seats.NoteFailure(home, l.Seats[1], fmt.Errorf("open lock: %w", why))
		}
	}
	for _, c := range []struct {
		harm        func(home string, l seats.Layout) error
		cause, next string
	}{
		{func(_ string, l seats.Layout) error { return os.RemoveAll(l.Folders[1].Dir()) }, "is missing", "store replace"},
		{func(_ string, l seats.Layout) error {
			return errors.Join(os.RemoveAll(l.Folders[0].Dir()), os.RemoveAll(l.Folders[1].Dir()))
		}, "are missing", "--start-over"},
		{func(_ string, l seats.Layout) error { return os.Remove(l.NodeDir(l.Seats[1])) }, "lost its files", "store replace"},
		{func(home string, _ seats.Layout) error { return seats.NoteUnseen(home, []string{"b"}) }, "service cannot reach", "store stop --remove-service"},
		{fails(syscall.EACCES), "no permission", "the user who made the store"},
		{fails(linkguard.ErrForeignLink), "another user's link", "chown -h root"},
		{fails(syscall.EROFS), "read-only file system", "correct that"},
		{fails(syscall.ENOSPC), "is full", "free space there"},
		{fails(diskfault.ErrNoInodes), "has no inodes left", "free space there"},
		{fails(errors.Join(syscall.ENOSPC, syscall.EIO)), "cannot be used", "store replace"},
		{fails(errors.New("the file 'permission denied' is damaged")), "is damaged", "correct that"},
	} {
		home, l, ch := twoDisks(t)
		if s := Of(home, ch); !s.Alone || s.HasFault() {
			t.Fatalf("a sound store is %+v", s)
		}
		if err := c.harm(home, l); err != nil {
			t.Fatal(err)
		}
		s := Of(home, ch)
		said := fmt.Sprint(s.Cause(), "; ", s.Next())
		namesAll := strings.Contains(s.Cause(), c.cause) && strings.Contains(s.Cause(), l.Folders[1].Path) && strings.Contains(s.Next().String(), c.next)
		if !namesAll || jargon.SpeaksOfNetwork(said) {
			t.Errorf("%q, and not %q with %q", said, c.cause, c.next)
		}
	}
}

func TestAFullDiskIsNeitherRestartedNorAwaited(t *testing.T) {
	home, l, ch := twoDisks(t)
	s, full := Of(home, ch), l.Folders[1].Path
	s.Folders[1].isExhausted = true
	if s.Cause() != "the disk with "+full+" is full" || !s.Next().Has(FreeDisk) {
		t.Errorf("a silent store: %s; %s", s.Cause(), s.Next())
	}
	if plan := s.Plan(status.Step{Kind: status.StepWait}); !plan.Has(SeeDeletable) || plan.Has(AwaitRebuild) {
		t.Errorf("missing data: %s", plan)
	}
	if other := s.Holding("seat-1"); !other.Next().Has(RestartStore) {
		t.Errorf("a silent seat on the other disk: %s", other.Next())
	}
}

func TestABrokenDiskIsNeitherCalledFullNorEmptied(t *testing.T) {
	home, l, ch := twoDisks(t)
	broken := []string{l.Folders[1].Path}
	err := errors.Join(
		seats.NoteFailure(home, l.Seats[0], syscall.ENOSPC), // on the other disk
		seats.NoteFailure(home, l.Seats[1], syscall.EBADMSG),
		seats.NoteFailure(home, l.Seats[3], syscall.ENOSPC), // on the same one
	)
	if err != nil {
		t.Fatal(err)
	}
	s := Of(home, ch)
	if why := s.WhyNoRoom(broken); !strings.Contains(why, "cannot be used") || strings.Contains(why, "full") {
		t.Errorf("the cause is %q", why)
	}
	for _, step := range []status.Step{{Kind: status.StepMakeRoom, Full: broken}, {Kind: status.StepMoreSpace}} {
		if plan := s.Plan(step); !plan.Has(MendDisk) || strings.Contains(plan.String(), "delet") {
			t.Errorf("for %s: %s", step.Kind, plan)
		}
	}
}

func TestFriendsKeepAVaultReadable(t *testing.T) {
	home, l, ch := twoDisks(t)
	ch.Members[2], ch.Members[3] = ledger.Member{Name: "anna"}, ledger.Member{Name: "seat-4", Zone: "own-00000000/disk-1"}
	if err := errors.Join(os.RemoveAll(l.Folders[0].Dir()), os.RemoveAll(l.Folders[1].Dir())); err != nil {
		t.Fatal(err)
	}
	if s := Of(home, ch); s.Alone || !s.Readable() || strings.Contains(s.Next().String(), "--start-over") {
		t.Errorf("%+v: %s", s, s.Next())
	}
}

func TestNoNewStartWhileTheDataCanBeRead(t *testing.T) {
	// Each disk works, is gone, is gone but mounted elsewhere, is read-only, or has lost its seats' files.
	const states = "wgmrl"
	for code := range len(states) * len(states) {
		home, l, ch := twoDisks(t)
		disks := string([]byte{states[code%len(states)], states[code/len(states)]})
		for i, seat := range l.Seats {
			var err error
			switch disks[i%2] {
			case 'g', 'm':
				err = os.RemoveAll(l.FolderOf(seat).Dir())
			case 'r':
				err = os.WriteFile(seats.FailureFile(home, seat), []byte("read-only file system"), 0o600)
			case 'l':
				err = os.Remove(l.NodeDir(seat))
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		s := Of(home, ch)
		for i := range s.Folders {
			if disks[i] == 'm' {
				s.Folders[i].FoundAt = []string{"elsewhere"}
			}
		}
		want := "--start-over"
		switch {
		case disks == "ww":
			continue
		case strings.Contains(disks, "m"):
			want = "store add elsewhere"
		case strings.Contains(disks, "w"):
			want = "store replace"
		case strings.Contains(disks, "r"):
			want = "recover --offline"
		}
		for _, said := range []string{s.Next().String(), strings.Join(s.WayOut(), "; ")} {
			if !strings.Contains(said, want) || strings.Contains(said, "--start-over") != (want == "--start-over") {
				t.Errorf("%s: %q, and not %q", disks, said, want)
			}
		}
	}
}

// Every state of two disks is tried with every step that can end in a loss.
func TestNoLossIsAcceptedBeforeEachCopyIsNamed(t *testing.T) {
	home, _, ch := twoDisks(t)
	ch.Vault = ident.SumDagCBOR(nil)
	kit := local.Kit{Vault: ch.ID(), Disks: []string{"/a"}, Copies: []string{"/usb", "s3:https://s3.example.com/shop"}}
	if err := keptkit.NotePaper(local.Home{Dir: home}, kit); err != nil {
		t.Fatal(err)
	}
	faults, destroying := []Fault{"", Missing, Replaced, Denied, Hidden, Hung, Failing}, 0
	for code := range len(faults) * len(faults) {
		s := Of(home, ch)
		s.Folders[0].Fault, s.Folders[1].Fault = faults[code%len(faults)], faults[code/len(faults)]
		for _, step := range []status.Step{{Kind: status.StepBringBack}, {Kind: status.StepWait}, {Kind: status.StepListLost, Leads: s.Leads()}} {
			plan := s.Plan(step).Ordered()
			last := plan[len(plan)-1]
			if last.Destroys {
				destroying++
			} else if s.Readable() {
				continue
			}
			before := slices.DeleteFunc(plan, func(r remedy.Remedy) bool { return r.Destroys }).String()
			if strings.Count(before, " --offsite ") != len(kit.Copies) || strings.Contains(before, "--start-over") {
				t.Fatalf("%s: %s", s.Cause(), s.Plan(step))
			}
		}
	}
	if destroying == 0 {
		t.Error("no plan accepts a loss")
	}
}

func TestTravelledAddressesAreMarkedAndLimited(t *testing.T) {
	var m settings.Machine
	m.Copies = []settings.Copy{{Address: "/usb"}, {Address: "/evil\x1b[2J"}}
	for i := range 100 {
		m.Copies = append(m.Copies, settings.Copy{Address: fmt.Sprint("/copy", i)})
	}
	leads := Store{}.LeadsWith(Told{Kit: local.Kit{Copies: []string{"/usb"}}, Machines: []settings.Machine{m}})
	if len(leads) != mostTravelled-1 || leads[0].Travelled || leads[1] != (holdings.Lead{Address: "/copy0", Travelled: true}) {
		t.Errorf("%+v", leads)
	}
}
