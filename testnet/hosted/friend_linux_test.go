//go:build slow

package hosted

import (
	"strings"
	"testing"

	"holdfast/internal/system/shell"
	"holdfast/testnet/hosts"
	"holdfast/testnet/street"
)

const (
	kitFile = "/media/stick/kit.txt"
	// offer takes the place of the page's, so that an intruder can fill it.
	offer = "40MB"

	exitAttention = 8
	exitNetwork   = 20
)

// person is an ordinary user at a machine that has the package.
type person struct {
	*hosts.Host
	t    *testing.T
	name string
}

func newPerson(t *testing.T, name string, line *street.Host, disks ...string) person {
	disks = append(disks, "/mnt/big", "/media/stick")
	h := newHost(t, name+"s-laptop", line, disks...)
	h.Run(root, "dpkg --install "+packageFile)
	h.AddUser(name, disks...)
	return person{h, t, name}
}

func (p person) run(commands string) string {
	p.t.Helper()
	return p.Run(p.name, commands)
}

func (p person) fails(code int, commands string) string {
	p.t.Helper()
	return fails(p.t, p.Host, code, p.name, commands)
}

func (p person) types(from page, words string) string {
	p.t.Helper()
	return from.typeAt(p.Host, p.name, words)
}

func (p person) read(path string) string { return p.run("cat " + path) }

func (p person) write(path, text string) { p.run("printf %s " + shell.Quote(text) + " >" + path) }

// sums returns the name and the hash of each file of the only folder named shop below a folder.
func (p person) sums(below string) string {
	return p.run(`cd "$(find ` + below + ` -type d -name shop)"; find . -type f -exec sha256sum {} + | sort`)
}

func (p person) has(below, sums string) {
	p.t.Helper()
	if sums == "" || p.sums(below) != sums {
		p.t.Fatalf("%s should have:\n%s", below, sums)
	}
}

func (p person) startAlone() {
	alone := readPage(p.t, "alone.md")
	p.run("mkdir shop; head -c 2M /dev/urandom >shop/first; echo " + p.name + " >shop/today")
	p.types(alone, "holdfast setup")
	p.types(alone, "cp ")
}

// night changes the shop, and starts the service of the backup's timer while no user is logged in. It returns the shop's sums.
func (p person) night() string {
	p.run(`head -c 1M /dev/urandom >"$(mktemp -p shop)"; head -c 100K /dev/urandom >shop/today`)
	awaitLogout(p.Host, p.name)
	p.Run(root, `systemctl --user --machine `+p.name+`@ start "$(basename ~`+p.name+`/.config/systemd/user/holdfast-job-shop-*.service)"`)
	return p.sums("~/shop")
}

// recovers wants the newest snapshot of a copy to have some sums, with nothing but a kit.
func (p person) recovers(kit, from, sums string) {
	p.t.Helper()
	dir := strings.TrimSpace(p.run("mktemp -d"))
	command := "cd " + dir + "; HOME=$PWD holdfast recover --phrase-file " + kit + " --offsite " + from
	newest := p.run(command + " --list 2>/dev/null | grep -E '^[0-9a-f]{8} ' | sort -k 2,3 | tail -n 1 | head -c 8")
	p.run(command + " --snapshot " + newest + " --target back")
	p.has(dir+"/back", sums)
}

func (p person) awaitKeeping() {
	p.Await("pgrep -u " + p.name + " -fx '/usr/bin/holdfast offsite keep --serve'")
	p.Await("su - " + p.name + " -c 'holdfast offsite keep' | grep 'The service runs, at'")
}

func friendAddress(t *testing.T, screen string) string {
	t.Helper()
	return printed(t, screen, `^\s*copy: (friend:\S+)$`)
}

// pairByCalls has one who cannot be dialled keep a copy for ben, and returns its address.
func pairByCalls(t *testing.T, friendPage page, keeper, ben person) string {
	keeper.run(strings.ReplaceAll(friendPage.take("--offer").commands, "anna", "ben"))
	ben.write("line.txt", keeper.read("line.txt"))
	shows(t, ben.fails(exitNetwork, friendPage.take("> call.txt").commands), "holdfast offsite keep --call")
	keeper.write("call.txt", ben.read("call.txt"))
	keeper.types(friendPage, "--call")
	screen := ben.types(friendPage, "holdfast offsite add line.txt\n")
	shows(t, screen, "a recovery needs a machine with that port open")
	return friendAddress(t, screen)
}

// lastUpload returns the time that recover lists last, once that second is over.
func lastUpload(p person, address string) string {
	list := p.run("holdfast recover --phrase-file " + kitFile + " --offsite " + address + " --list")
	last := printed(p.t, list, `(?s:.*)^  (\d{4}-\d\d-\d\d [\d:+-]+) `)
	p.Await(`test "$(date +%s)" -gt "$(date +%s -d '` + last + `')"`)
	return last
}

// Anna is behind a router, and Ben is not. They keep each other's copies. An intruder with root and her kit does all that
// he can, and her machine is destroyed. Every byte returns on an empty machine, and the backups of both go on.
func TestFriendPage(t *testing.T) {
	town, friendPage := street.New(t), readPage(t, "friend.md", "500GB", offer)
	anna := newPerson(t, "anna", town.Behind(street.KeepsPorts), "/mnt/a", "/mnt/b")
	ben := newPerson(t, "ben", town.Public(), "/mnt/a", "/mnt/b")
	anna.startAlone()
	ben.startAlone()
	firstDay, kit := anna.sums("~/shop"), anna.read(kitFile)

	ben.types(friendPage, "--offer")
	line := ben.read("line.txt")
	anna.write("line.txt", line)
	atBen := friendAddress(t, anna.types(friendPage, "holdfast offsite add line.txt\n"))
	shows(t, anna.types(friendPage, "holdfast offsite list"), "complete as of")
	shows(t, ben.types(friendPage, "holdfast offsite keep\n"), "anna:", "the last backup arrived")
	atAnna := pairByCalls(t, friendPage, anna, ben)

	ben.PowerOff()
	anna.night()
	anna.run("holdfast status --exit-code")
	anna.Reboot()
	ben.PowerOn()
	anna.awaitKeeping()
	ben.awaitKeeping()
	ben.recovers(kitFile, atAnna, ben.night())
	lastDay := anna.night()
	friendPage.fill("ADDRESS", atBen, "TIME", lastUpload(anna, atBen))

	thief := breakIn(anna, line, atBen)
	shows(t, ben.fails(exitAttention, "holdfast offsite keep"), "did not fit", "--drop-after")
	shows(t, ben.fails(exitAttention, "holdfast offsite run || true; holdfast status --exit-code"), "no longer keeps this space")
	anna.Kill()

	anna = newPerson(t, "anna", town.Behind(street.RandomPorts), "/mnt/new")
	anna.write(kitFile, kit)
	shows(t, anna.types(friendPage, "--list"), "overwrites")
	anna.types(friendPage, "--target back")
	anna.has("~/shop", lastDay)
	startAgain(friendPage, anna, ben)
	anna.run(`holdfast restore "$(holdfast snapshots | grep -Eo '^[0-9a-f]{8}' | head -n 1)" --target first`)
	anna.has("first", firstDay)
	thief.isLockedOut()

	ben.run("holdfast offsite remove " + atAnna)
	ben.recovers(kitFile, pairByCalls(t, friendPage, anna, ben), ben.night())
	ben.run("holdfast status --exit-code; holdfast offsite keep")
	friendPage.wantAllTyped()
}

// startAgain ends when the next night's backup is at ben's, where the new kit reads it over the line and from his disk.
func startAgain(friendPage page, anna, ben person) {
	const newKit = "~anna/.config/holdfast/kit/shop-new-kit.txt"
	ben.types(friendPage, "--new-line")
	ben.types(friendPage, "--drop-after")
	anna.write("line.txt", ben.read("line.txt"))
	anna.types(friendPage, "--from-offsite")
	nextDay := anna.night()
	anna.run("holdfast status --exit-code")
	kit := anna.read(newKit)
	anna.recovers(newKit, friendAddress(anna.t, kit), nextDay)
	ben.write("annas-kit.txt", kit)
	ben.recovers("~ben/annas-kit.txt", "/mnt/big", nextDay)
	shows(ben.t, ben.run("holdfast offsite keep --check"), "Nothing needs you.")
}
