//go:build slow

package scenario

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet/street"
)

// alonePage is what is left to type of the page, with the test's folders in place of its mount points.
type alonePage struct {
	blocks [][]string // as matched: all, the language, the text
	screen string     // of the last block
}

func readAlonePage(t *testing.T, mountPoints ...string) *alonePage {
	return readLonePage(t, "alone.md", mountPoints...)
}

// readLonePage reads another page for one person.
func readLonePage(t *testing.T, name string, mountPoints ...string) *alonePage {
	text, err := os.ReadFile(startFolder + name)
	must(t, err)
	page := strings.NewReplacer(mountPoints...).Replace(string(text))
	return &alonePage{blocks: regexp.MustCompile("(?s)```(\\w+)\n(.*?)\n```").FindAllStringSubmatch(page, -1)}
}

// typeNext types the next block, which must have some words, and compares the output that the page shows.
func (p *alonePage) typeNext(t *testing.T, words string, machines ...loneMachine) {
	t.Helper()
	if len(p.blocks) == 0 || !strings.Contains(p.blocks[0][2], words) {
		t.Fatalf("the page does not go on with %q", words)
	}
	newKit := regexp.MustCompile(`\S+-kit\.txt`).FindString(p.screen)
	for _, m := range machines {
		p.screen = m.run(strings.ReplaceAll(p.blocks[0][2], "NEW-KIT", newKit))
	}
	if p.blocks = p.blocks[1:]; len(p.blocks) == 0 || p.blocks[0][1] != "text" {
		return
	}
	if shown := strings.Split(p.blocks[0][2], "\n"); countShown(shown, p.screen) < len(shown) {
		t.Errorf("the output lacks %q", shown[countShown(shown, p.screen)])
	}
	p.blocks = p.blocks[1:]
}

// The page takes an unprivileged user from an empty machine to the loss of that machine, and every byte comes back.
func TestAlonePage(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	town := street.New(t)
	bin, stick := usersPrograms(t), usersFolder(t, "/var/tmp")
	a, b, c := usersFolder(t, "/var/tmp"), usersFolder(t, "/dev/shm"), usersFolder(t, "/dev/shm")
	page := readAlonePage(t, "/mnt/a", a, "/mnt/b", b, "/mnt/c", c, "/media/stick", stick)
	laptop := newLoneMachine(t, town, bin)
	work := func() { laptop.run("mkdir -p shop; head -c 2M /dev/urandom >$(mktemp -p shop)") }
	const restored = `"$(find back -name shop)"`

	work()
	page.typeNext(t, "holdfast setup", laptop)
	page.typeNext(t, "cp ", laptop)
	page.typeNext(t, "holdfast restore", laptop)
	laptop.run("diff -r shop " + restored + "; cp -r shop " + stick + "/first")

	laptop.cutPower()
	must(t, os.Rename(b+"/holdfast-store", b+"/late"))
	laptop.boot()
	laptop.awaitSeats(2)
	must(t, os.Rename(b+"/late", b+"/holdfast-store"))
	laptop.awaitSeats(4)
	work()
	page.typeNext(t, "holdfast run", laptop)

	must(t, os.Rename(b+"/holdfast-store", b+"/dead"))
	page.typeNext(t, "holdfast store replace", laptop)
	laptop.run(`set +x; until holdfast status | grep -q '^every byte is there'; do sleep 1; done`)
	work()
	page.typeNext(t, "holdfast run", laptop)

	page.typeNext(t, "holdfast network invite", laptop)
	var friends []loneMachine
	for i, name := range []string{"anna", "ben", "cleo"} {
		friends = append(friends, newLoneMachine(t, town, bin))
		friends[i].run("cp " + laptop.home + "/" + name + ".txt invitation.txt")
	}
	page.typeNext(t, "holdfast network join", friends...)
	laptop.run(`set +x; until holdfast status | grep -q "holdfast vault move"; do sleep 1; done`)
	page.typeNext(t, "holdfast vault move", laptop)
	work()
	page.typeNext(t, "NEW-KIT", laptop)

	laptop.run("cp -r shop " + stick + "/last")
	laptop.cutPower()
	must(t, errors.Join(os.RemoveAll(laptop.home), os.RemoveAll(a), os.RemoveAll(c)))
	next := newLoneMachine(t, town, bin)
	page.typeNext(t, "holdfast recover", next)
	next.run("diff -r " + stick + "/last " + restored)
	next.run("rm -r back; holdfast restore $(holdfast snapshots | head -c 8) --target back; diff -r " + stick + "/first " + restored)
	if len(page.blocks) > 0 {
		t.Errorf("not typed: %q", page.blocks)
	}
}

// What aws-cli has stored through serve s3 --store is there after kill -9, and on a machine that has only kit and folder.
func TestAloneGatewayIsKilled(t *testing.T) {
	effort.Slow(t)
	if _, err := exec.LookPath("aws"); err != nil {
		t.Skip(err)
	}
	t.Parallel()
	m := newLoneMachine(t, street.New(t), usersPrograms(t))
	serve := func(flags string) {
		m.run(": >log; holdfast serve s3 --store ~/data " + flags + ` >>out 2>log &
			set +x; trap 'cat log' EXIT; until grep -q 'ready for reads and writes' log; do kill -0 $!; sleep 0.2; done`)
	}
	const aws = `eval "$(grep ^export out)"; aws s3 `
	serve("")
	m.run(`mkdir files; head -c 9M /dev/urandom >files/large; echo hello >files/small`)
	m.run(aws + "mb s3://photos")
	m.run(aws + "sync files s3://photos")
	m.cutPower()
	serve("")
	m.run(aws + "sync s3://photos back; diff -r files back")
	m.cutPower()
	m.run("cp .config/holdfast/kit/store-kit.txt kit; rm -r .config .cache back")
	serve("--take-over --phrase-file kit")
	m.run(aws + "sync s3://photos back; diff -r files back")
}
