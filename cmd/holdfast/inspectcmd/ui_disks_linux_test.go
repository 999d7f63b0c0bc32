//go:build slow

package inspectcmd_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/webpage/pagetest"
)

// onSmallDisk is a wrapper that mounts a small file system for its command, which cannot override permissions.
func onSmallDisk(folder string) []string {
	const script = `mount -t tmpfs -o size=160m,mode=700 disk "$0" && exec setpriv --bounding-set=-all --inh-caps=-all "$@"`
	return []string{"unshare", "--map-root-user", "--mount", "sh", "-c", script, folder}
}

// A lone owner's job meets a file that it may not read, and then a full disk. At last it takes its disk away between runs.
func TestTroubledDisksInABrowser(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "it starts a dozen processes and a browser; TestThePageOnRealNodes runs the same server")
	s := &story{T: t, b: pagetest.OpenFor(t, "http://127.0.0.1:", 15*time.Minute), dir: t.TempDir()}
	s.installProgram()
	disk := filepath.Join(s.dir, "disk")
	s.must(os.Mkdir(disk, 0o700))
	owner := s.loneOwner("owner", onSmallDisk(disk)...)
	shop, store := filepath.Join(owner.user, "shop"), filepath.Join(disk, "backups")
	inside := fmt.Sprintf("/proc/%d/root", owner.pid)
	s.write(filepath.Join(shop, "prices.csv"), []byte("bread,3\n"))
	s.must(os.Mkdir(inside+store, 0o700))

	owner.opens("do/alone", "Folders that keep the backups")
	s.press("#go", form{"paths": shop, "stores": store}, "will be backed up to")
	s.press("#confirm", nil, "Your files are backed up")
	s.sees("A folder is in memory")
	s.seesNothingGreen("alone-warned")

	owner.cannotRead(filepath.Join(shop, "wages.csv"))
	owner.fillsTheDisk(shop, inside+disk)
	owner.unmountsBetweenRuns(store, inside)
	s.leave()
}

// backsUp waits for a text in the result of this very run.
func (p *person) backsUp(text string) {
	p.Helper()
	p.opens("vault/shop/jobs", "Run now")
	const runs = `document.querySelectorAll("#log-0 li").length`
	ended := fmt.Sprintf(`%s > %d && !!document.querySelector(".task .concern")`, runs, pagetest.Eval[int](p.b, runs))
	p.pressUntil("#run-0", nil, ended)
	if got := p.text("#jobs"); !strings.Contains(got, text) {
		p.Fatalf("the job's page lacks %q:\n%s", text, got)
	}
}

func (p *person) cannotRead(file string) {
	p.must(os.WriteFile(file, []byte("anna,3000\n"), 0))
	p.backsUp("wages.csv: permission denied")
	p.sees("Some files could not be read.")
	p.seesNothingGreen("jobs-unread")
	p.opens("vault/shop/", "has failed")
	p.must(os.Chmod(file, 0o600))
	p.backsUp("The run has succeeded")
}

func (p *person) fillsTheDisk(shop, disk string) {
	ballast, photo := filepath.Join(disk, "film"), make([]byte, 4<<20)
	if err := os.WriteFile(ballast, make([]byte, 160<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		p.Fatalf("the disk is not full: %v", err)
	}
	rand.Read(photo)
	p.write(filepath.Join(shop, "photo.jpg"), photo)
	p.backsUp("is full")
	p.seesNothingGreen("jobs-full")
	p.opens("vault/shop/", "Back up now")
	p.press("#check", nil, "No new backup is possible now")
	p.sees("left for backups")
	p.shoot("overview-full")
	p.must(os.Remove(ballast))
	p.backsUp("The run has succeeded")
}

// unmountsBetweenRuns has hooks that rename the store's folder, which looks the same.
func (p *person) unmountsBetweenRuns(store, inside string) {
	file, job := filepath.Join(p.home, "holdfast.toml"), p.text("#jobs h2 bdi")
	p.write(file, fmt.Appendf(nil, `[jobs.%[3]s]
paths = [%[1]q]
mount = "[ -d %[2]s ] || mv %[2]s.away %[2]s"
unmount = "mv %[2]s %[2]s.away"
`, filepath.Join(p.user, "shop"), store, job))
	for range 2 {
		p.backsUp("The run has succeeded")
		p.opens("vault/shop/", "unmounted between its runs")
		if alarm := pagetest.Eval[string](p.b, `document.querySelector("main .concern:is(.bad, .watch)")?.innerText ?? ""`); alarm != "" {
			p.Errorf("the absent disk is an alarm: %s", alarm)
		}
	}
	p.shoot("unmounted")
	p.must(os.Rename(inside+store+".away", inside+store))
	p.sees("Your backups survive mistakes")
}
