//go:build slow

package inspectcmd_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/webpage/pagetest"
)

// A lone owner sets up, unplugs his disk, loses a copy and then his files. A new machine recovers, and is led to the
// last good backup. The page is never green on the way.
func TestBadDaysInABrowser(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "it starts a dozen processes and a browser; TestThePageOnRealNodes runs the same server")
	s := &story{T: t, b: pagetest.OpenFor(t, "http://127.0.0.1:", 15*time.Minute), dir: t.TempDir()}
	s.installProgram()
	owner, disk := s.loneOwner("owner"), filepath.Join(s.dir, "disk")
	shop, files := filepath.Join(owner.user, "shop"), map[string][]byte{}
	for i := range 30 {
		name := fmt.Sprint("invoice-", i)
		files[name] = []byte(strings.Repeat(rand.Text(), 200))
		s.write(filepath.Join(shop, name), files[name])
	}
	s.must(os.Mkdir(disk, 0o700))

	owner.opens("do/alone", "Folders that keep the backups")
	s.press("#go", form{"paths": "~/shop", "stores": "~/shop"}, "cannot keep its own backups")
	s.press("#go", form{"stores": disk}, "will be backed up to")
	s.press("#confirm", nil, "Your files are backed up")
	s.shoot("alone-done")
	kit, err := os.ReadFile(filepath.Join(owner.home, "kit", "shop-kit.txt"))
	s.must(err)

	owner.unplugs(disk)
	owner.losesACopy()

	for name := range files {
		s.must(os.Remove(filepath.Join(shop, name)))
	}
	s.write(filepath.Join(shop, "pay-us.txt"), []byte("your files are gone"))
	owner.opens("vault/shop/", "Back up now")
	s.press("#back-up", nil, "has suddenly lost much of its data")
	s.sees("Bring the data back")
	s.seesNothingGreen("jobs-loss")

	owner.opens("do/unplug", "Stop using the disks")
	s.press("#go", nil, "unplug the disks now")
	owner.losesTheMachine()
	heir := s.loneOwner("heir")
	heir.opens("recover", "its 24 words")
	s.press("#recover", form{"kit": string(kit), "disks": "disk: " + disk, "target": "~/back"}, "after a sudden loss")
	s.seesNothingGreen("recover-loss")
	heir.follow(s.text(".outcome a"), "from before the loss")
	s.press("#go", form{"target": "~/good"}, "Your files are back")
	s.shoot("restored")
	s.compare(filepath.Join(heir.user, "good"), files)
	heir.opens("vault/shop/", "Back up from this computer")
	s.shoot("recovered-overview")
	s.leave()
}

// loneOwner is a person whose store ends with the test.
func (s *story) loneOwner(name string, wrapper ...string) *person {
	p := s.person(name, wrapper...)
	s.Cleanup(func() {
		p.stop()
		_ = p.command("store", "stop").Run() // a machine that is lost has no store
	})
	return p
}

func (s *story) seesNothingGreen(name string) {
	s.Helper()
	if green := pagetest.Eval[string](s.b, `document.querySelector("main .concern.good, main .title .mark.good")?.innerText ?? ""`); green != "" {
		s.Errorf("%s is green: %s", name, green)
	}
	s.shoot(name)
}

func (p *person) unplugs(disk string) {
	p.opens("vault/shop/", "Last backup")
	p.shoot("alone-overview")
	p.follow("Unplug a disk", "Stop using the disks")
	p.press("#go", nil, "unplug the disks now")
	p.must(os.Rename(disk, disk+".away"))
	p.opens("vault/shop/", "nothing is checked")
	p.press("#check", nil, "Plug in the disk")
	p.opens("vault/shop/snapshots", "Plug in the disk")
	p.shoot("unplugged")
	p.must(os.Rename(disk+".away", disk))
	p.opens("vault/shop/", "Back up now")
	p.press("#check", nil, "Your backups survive mistakes")
}

func (p *person) losesACopy() {
	folder := filepath.Join(p.user, "copy")
	p.must(os.Mkdir(folder, 0o700))
	p.opens("vault/shop/do/offsite", "Where to keep the copy")
	p.press("#go", form{"address": "~/copy"}, "The off-site copy is complete")
	p.sees("is on this machine's own disk")
	p.seesNothingGreen("copy-nearby")
	p.must(os.RemoveAll(folder))
	p.opens("vault/shop/", "Add another off-site copy")
	p.press("#back-up", nil, "Started from this page")
	p.sees("off-site copy")
	p.opens("vault/shop/", "cannot be relied on")
	p.shoot("copy-lost")
	p.opens("vault/shop/do/offsite-run", "off-site copy")
	p.press("#go", nil, "the disk is away")
	p.seesNothingGreen("copy-away")
}
