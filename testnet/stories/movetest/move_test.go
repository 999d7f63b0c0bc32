//go:build slow

package movetest

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/virtualnet"
	"holdfast/offsite/destination"
	"holdfast/recovery/paper"
	"holdfast/testnet/stories/streettest"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/local"
)

const (
	move     = "vault move --yes --allow-few-operators"
	eviction = `holdfast node evict baf`
	keepOld  = `(?i)keep the old kit.*, and let no operator evict`
	givingUp = eviction + `|--without|delete all snapshots|remove the folder`
)

func TestHistoryThatDoesNotFitStaysOnlyIfAccepted(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		s.nights(9, 7_000_000)
		first := s.owner.Run("snapshots").Out
		s.loseTwo()
		tonight := s.write("orders", 7_000_000)
		s.expect(s.owner, 0, words(move+" --dry-run"), "the history needs about")
		refusal := s.expect(s.owner, 15, words(move+" --switch-anyway"), "would stay behind", "held until", `volume resize main.*volume add DIR --size \d+MB`, "both kits", "!"+eviction)
		if strings.Count(refusal, s.folder) < 8 {
			s.Errorf("not all of these are listed:\n%s", first)
		}
		s.wantLatest(s.owner, tonight, "--vault", "shop-new")
		for _, reader := range []string{"snapshots", "ls latest", "find orders", "history " + s.folder, "restore latest --target " + s.owner.Path("back")} {
			warning := s.expect(s.owner, 0, words(reader), "newer backups may be in vault shop-new")
			s.expect(s.owner, 0, s.printed(warning, "snapshots"), "!newer backups")
		}
		s.expect(s.owner, 0, words("status"), "a move is unfinished", "job shop.* succeeded")

		s.expect(s.owner, 0, s.printed(refusal, "vault move"), "is moved", keepOld, "!"+eviction)
		s.wantLatest(s.owner, tonight)
		s.expect(s.owner, 0, words("snapshots"), "!newer backups")
		s.night(7_000_000)
		s.expect(s.owner, 0, words("status --vault shop-old"), keepOld, "!"+eviction, "!--without", "!remove the folder")
		s.expect(s.owner, 15, words("vault move --late"), "would stay behind")

		usb := s.owner.Path("usb")
		s.Must(os.Remove(s.owner.Path("kit.txt")))
		s.Must(os.Remove(paper.PagePath(s.owner.Path("kit.txt"))))
		s.owner.Run("offsite", "add", usb, "--vault", "shop-old", "--yes", "--no-locks")
		s.expect(s.owner, 0, words("status --vault shop-old"), "only while its disk is elsewhere", keepOld, "!"+givingUp)
		s.Must(os.RemoveAll(usb))
		s.owner.Try(s.Context(), words("offsite run --vault shop-old")...)
		s.expect(s.owner, 0, words("status --vault shop-old"), "cannot be relied on now", keepOld, "!"+givingUp)
	})
}

// The room is counted again, because the other shops move at the same time.
func TestRoomThatOthersTakeEndsTheCarrying(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		s.nights(6, 4_000_000)
		s.loseTwo()
		neighbour := s.Add(virtualnet.Line{})
		s.CopyTree(s.shops[3].Path("home"), neighbour.Path("home"))
		films := neighbour.Path("films")
		s.Must(errors.Join(os.Mkdir(films, 0o700), os.WriteFile(films+"/list", []byte("one"), 0o600)))
		neighbour.Run(words("setup --yes --no-schedule --no-dumps --allow-few-operators", films)...)
		ended := s.startMove()
		s.Must(os.WriteFile(films+"/one", clitest.Noise(33_000_000), 0o600))
		v, err := vault.Open(neighbour.Context(), neighbour.Home(), "films", local.Options{Adds: true})
		s.Must(err)
		_, err = v.Begin(neighbour.Context())
		s.Must(err)
		_, err = backuprun.Run(neighbour.Context(), v, backuprun.Backup{Paths: []string{films}})
		s.Must(errors.Join(err, v.Close()))
		if r := <-ended; r.Code != 15 || !strings.Contains(r.Err, "carrying snapshots") {
			s.Fatalf("the move exits with %d:\n%s%s", r.Code, r.Out, r.Err)
		}
		s.night(1_000_000)
	})
}

// startMove returns when the history is being carried.
func (s *story) startMove() <-chan streettest.Result {
	ended := make(chan streettest.Result, 1)
	go func() { ended <- s.owner.Try(s.Context(), words(move)...) }()
	s.Await("the history's upload", time.Second, time.Hour, func() bool {
		_, err := os.Stat(s.owner.Path("home", "vaults", "shop-new", "lock.yields"))
		return err == nil
	})
	time.Sleep(5 * time.Second)
	return ended
}

func TestNothingIsUploadedIfTodaysFilesDoNotFit(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		s.nights(1, 54_000_000)
		s.loseTwo()
		s.expect(s.owner, 15, words(move), "no vault was created: today's files need", `to offer \d+MB more each`)
	})
}

// Files that have not changed take their room once, so a history fits that would not fit beside a copy of them.
func TestTodaysFilesCountOnce(t *testing.T) {
	play(t, 1, "70MB", func(s *story) {
		s.write("photos", 30_000_000)
		s.nights(3, 100_000)
		s.loseTwo()
		s.expect(s.owner, 0, words(move), eviction, "!would stay behind")
		s.wantAllSaved(s.owner)
	})
}

// The job that saves today's files knows the new vault by a name that the switch ends.
func TestHintsAfterTheSwitchUseTheVaultsPresentName(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(1, 10_000)
		s.owner.Run("offsite", "add", s.owner.Path("usb"), "--yes", "--no-locks")
		s.editCopies("shop", func(r *destination.Record) { r.LockedUntil = time.Now().Add(destination.Promise) })
		s.loseTwo()
		s.Must(os.RemoveAll(s.owner.Path("usb"))) // a run that reached the copy would find no locks
		s.expect(s.owner, 0, words(move), `no run will renew the locks.*holdfast offsite run\n`)
	})
}

func TestBackupAfterTheSwitchEndsTheEviction(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(2, 10_000)
		s.loseTwo()
		s.expect(s.owner, 0, words(move+" --no-switch"), "keep both kits", "!"+eviction)
		if r := s.night(10_000); !strings.Contains(r.Err, "needs both kits") {
			s.Errorf("the job says: %s", r.Err)
		}
		s.setQuorum(true)
		if r := s.night(10_000); strings.Contains(r.Err, "kits") {
			s.Errorf("with a quorum, the job says: %s", r.Err)
		}
		s.setQuorum(false)
		s.expect(s.owner, 0, words(move), eviction)
		s.expect(s.owner, 0, words("status --vault shop-old"), eviction)

		s.setQuorum(true)
		s.saved = append(s.saved, s.write("orders", 10_000))
		s.owner.Run("backup", s.folder, "--vault", "shop-old")
		s.expect(s.owner, 0, words("status --vault shop-old"), keepOld, "written to after the move", "vault move --late", "!"+givingUp)
		s.setQuorum(false)
		s.expect(s.owner, 0, words("status --vault shop-old"), keepOld, "!"+eviction, "vault move --late --vault shop-old", "!held states")
		s.expect(s.owner, 0, words(move), "nothing was done now", "!"+eviction)
		s.expect(s.owner, 0, words("vault move --late --vault shop-old"), eviction)
		s.wantAllSaved(s.owner)

		s.setQuorum(true) // a deletion that is under way does not take the steps away
		first := s.owner.Run("snapshots", "--vault", "shop-old").Out[:8]
		s.expect(s.owner, 14, words("forget --apply --vault shop-old --phrase-file", s.owner.Path("kit.txt"), first))
		s.expect(s.owner, 0, words("status --vault shop-old"), "delete all snapshots")
	})
}

func TestHistoryInACopyKeepsTheOldKitAndTheWayToIt(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(2, 10_000)
		first := s.owner.Run("snapshots").Out[:8]
		s.loseTwo()
		s.expect(s.owner, 0, words(move+" --skip", first), keepOld, "what you chose to leave behind", "!"+givingUp)
		status, usb := words("status --vault shop-old"), s.owner.Path("usb")
		s.expect(s.owner, 0, status, keepOld, "offsite add", "!--late", "!"+givingUp)
		s.owner.Run("offsite", "add", usb, "--vault", "shop-old", "--yes", "--no-locks")
		s.unplug("shop-old")
		kit := s.owner.Path("home", "kit", "old-kit.txt")
		s.Must(os.Rename(s.owner.Path("kit.txt"), kit))
		s.expect(s.owner, 0, status, "counts only once the kit is printed", keepOld, "!"+givingUp)

		s.Must(os.Remove(kit))
		s.expect(s.owner, 0, status, "counts only once the kit is printed", keepOld, "!"+givingUp) // its page has the words too
		s.Must(os.Remove(paper.PagePath(s.owner.Path("kit.txt"))))
		for _, hasQuorum := range []bool{false, true} {
			s.setQuorum(hasQuorum)
			s.expect(s.owner, 0, status, "keep the old kit, which opens the copy at "+usb, eviction, "!delete all snapshots", "!remove the folder")
		}
		s.owner.Run("backup", s.folder, "--vault", "shop-old")
		s.expect(s.owner, 0, status, keepOld, "!"+givingUp)
	})
}

// unplug notes what a run would find of copies on disks that were taken elsewhere. A test has only one disk.
func (s *story) unplug(name string) {
	s.editCopies(name, func(r *destination.Record) {
		r.SameDisk, r.Failure = false, destination.Failure{Cause: destination.Away, Since: time.Now()}
	})
}

func (s *story) editCopies(name string, edit func(*destination.Record)) {
	p, err := s.owner.Home().Load(name)
	s.Must(err)
	book := destination.Open(s.owner.Home(), p)
	records, err := book.List()
	s.Must(err)
	for _, r := range records {
		edit(&r)
		s.Must(book.Save(r))
	}
}

func TestFirstBackupIsComparedWithTheOldVaultsLast(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.writeMany("kept")
		s.writeMany("locked")
		s.nights(1, 10_000, s.folder+"/kept", s.folder+"/locked", s.folder+"/orders")
		s.loseTwo()
		s.Must(os.RemoveAll(s.folder + "/locked"))
		for _, name := range strings.Split("abcdefghijklmnopqrstuvwxyz", "") {
			s.write("locked/"+name+".crypt", 1200)
		}
		s.expect(s.owner, 0, words(move), "warning: .*shop/locked.* is in the old vault.*snapshots --vault kept;", "!warning: .*shop/kept")
		s.night(10_000)
		s.expect(s.owner, 0, words("status"), "ATTENTION: .*shop/locked.* bring it back")
	})
}

func TestJobInterruptsTheCarrying(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(3, 6_000_000)
		s.loseTwo()
		s.write("orders", 10_000)
		ended := s.startMove()
		s.saved = append(s.saved, s.write("orders", 10_000))
		s.expect(s.owner, 0, words("run"), "needs both kits")
		if r := <-ended; r.Code != 0 || strings.Count(r.Err, "carrying snapshots") < 2 {
			s.Fatalf("the move has not yielded and finished:\n%s%s", r.Out, r.Err)
		}
		s.wantLatest(s.owner, s.saved[len(s.saved)-1])
		s.wantAllSaved(s.owner)
	})
}

func TestRecoveredMachineIsLedOn(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(2, 10_000)
		s.loseTwo()
		kit, fresh := s.owner.Path("kit.txt"), s.Add(line())
		setup := words("setup --no-schedule --no-dumps --yes --phrase-file", kit, s.folder)
		s.expect(fresh, 20, setup, "holdfast recover")
		s.expect(fresh, 0, words("recover --phrase-file", kit, "--target", fresh.Path("back")), "a newer vault may exist", "network join", "holdfast setup")
		s.expect(fresh, 20, setup, "backups have stopped", "network join")
		fresh.Join(s.shops[3], "1GB")
		refusal := s.expect(fresh, 20, setup, "backups have stopped", "!network join")
		if names, _ := fresh.Home().Names(); len(names) != 1 {
			s.Fatalf("setup has made a vault unasked: %q", names)
		}

		s.expect(fresh, 0, words("setup --move --yes --no-schedule"), "The history is not carried yet", "!carrying snapshots")
		tonight := s.write("orders", 10_000)
		s.expect(fresh, 0, s.printed(refusal, "setup"), `(?s)The first snapshot is saved.*is moved`, eviction)
		s.expect(fresh, 0, s.printed(refusal, "setup"), "Setup is complete")
		s.wantLatest(fresh, tonight)
		s.wantAllSaved(fresh)

		next := s.Add(line())
		next.Run("recover", "--phrase-file", fresh.Path("home", "kit", "shop-new-kit.txt"))
		s.expect(next, 0, words("setup --yes --no-schedule --phrase-file", fresh.Path("home", "kit", "shop-new-kit.txt")), "job shop", "!lacks its settings")
	})
}
