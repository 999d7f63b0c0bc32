//go:build slow

package inspectcmd_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/notify/mailtest"
	"holdfast/internal/webpage/pagetest"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/participants"
	"holdfast/testnet"
)

// Three guardians accept, the vault is set up and backed up, an employee asks to delete everything, the mail
// arrives, a guardian vetoes, and the owner a second request; the machine is lost, and two guardians help to recover. All but the employee use the page.
func TestTheStoryInABrowser(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "it starts a dozen processes and a browser; TestThePageOnRealNodes runs the same server")
	s := &story{T: t, b: pagetest.OpenFor(t, "http://127.0.0.1:", 20*time.Minute), dir: t.TempDir()}
	post := mailtest.Start(t)
	net, err := testnet.InProcess(t.Context(), testnet.Config{
		Dir: t.TempDir(), Nodes: 4, Capacity: 2 << 30, Closed: true, Node: func(_ string, c *nodeconfig.Config) { c.Notify = post.Route() },
	})
	s.must(err)
	t.Cleanup(func() { s.must(net.Down(context.Background())) })
	s.installProgram()
	shop := filepath.Join(s.dir, "shop")
	files := map[string][]byte{"prices.csv": []byte("bread,3\n"), "books/2026.db": make([]byte, 300<<10)}
	rand.Read(files["books/2026.db"])
	for name, data := range files {
		s.write(filepath.Join(shop, name), data)
	}
	owner, guardians := s.person("owner"), []*person{s.person("Anna"), s.person("Ben"), s.person("Cleo")}
	anna := guardians[0]

	invitation, err := node.Invite(t.Context(), net.NodeDir("node-1"), participants.Terms{Name: "corner shop"})
	s.must(err)
	owner.joins(invitation.Line, shop)
	for i, g := range guardians {
		owner.invites(i, g)
	}
	owner.setsUp(form{"retention": "0"})
	kit, err := os.ReadFile(filepath.Join(owner.home, "kit", "Shop-kit.txt"))
	s.must(err)

	anna.opens("", "Nothing waits for you")
	anna.opens("guard/Shop/mail", "No mail would tell you")
	s.shoot("mail-empty")
	s.press("#save", form{"address": "anna@example.org"}, "is not confirmed yet")
	s.shoot("mail-code")
	s.press("#confirm", form{"codes": post.Codes(t, "anna@example.org", 1)[0]}, "would tell you at anna@example.org")

	owner.runs(14, "forget", "latest", "--apply", "--reason", "old test backups")
	post.Await(t, "anna@example.org", "None would remain", 1)
	owner.opens("vault/Shop/deletions", "Requests")
	s.press("#check", nil, "None would remain.")
	s.sees("Veto the request")
	s.shoot("owner-request")
	anna.opens("", "You guard Shop")
	s.press("#check", nil, "None would remain.")
	s.sees("Shop wants to delete 1 of its 1 backup, from ")
	s.sees("The requester claims: “old test backups”")
	s.press("details.approve summary", nil, "After you, 1 more must approve")
	s.press("details.approve button", nil, "1 more of these guardians must approve: Ben, Cleo")
	s.press("details.veto summary", nil, "The request ends at once")
	s.press("details.veto button", nil, "You have vetoed the request")
	s.sees("Nothing waits for you")
	s.shoot("vetoed")
	owner.opens("vault/Shop/deletions", "Requests")
	s.press("#check", nil, "Vetoed")
	owner.opens("vault/Shop/people", "Guardians")
	s.press("#check", nil, "Told by mail through")

	owner.vetoes(string(kit))

	owner.losesTheMachine()
	s.must(os.RemoveAll(shop))
	heir, target := s.person("heir"), filepath.Join(s.dir, "recovered")
	for _, g := range guardians[1:] {
		g.helps(heir)
	}
	heir.opens("recover?guardians", "Shares: 2 of 2")
	s.shoot("recover-ready")
	s.press("#recover", form{"target": target}, "Your files are back")
	s.shoot("recover-done")
	s.compare(target, files)

	target = filepath.Join(s.dir, "by-kit")
	s.person("with kit").opens("recover", "its 24 words")
	s.shoot("recover-kit")
	s.press("#recover", form{"kit": string(kit), "target": target}, "Your files are back")
	s.compare(target, files)
	s.leave()
}

func (p *person) joins(invitation, folder string) {
	p.opens("", "Welcome")
	p.opens("setup", "Join a network")
	p.shoot("setup-join")
	p.press("#read", form{"line": invitation}, "as corner shop")
	p.shoot("setup-offer")
	p.press("#join", form{"offer": "1", "listen": "/ip4/127.0.0.1/tcp/0"}, "What should be backed up?")
	p.shoot("setup-folders")
	p.press("#folders", form{"paths": folder, "name": "Shop"}, "Invite guardians")
	p.opens("node", "op-4")
	p.shoot("network")
}

// invites the guardian that comes at some place in the list. Their names are in order.
func (p *person) invites(place int, g *person) {
	row := "#guardian-" + string(rune('0'+place))
	p.opens("setup", "Invite guardians")
	p.press("#invite", form{"name": g.name}, "Send this line to "+g.name)
	line := p.text(row + " .line")
	g.opens("guard", "Accept an invitation")
	p.shoot("accept")
	p.press("#accept", form{"line": line}, "You have agreed to guard Shop")
	p.shoot("accepted")
	hers := p.text(".words")
	p.opens("setup", "Call "+g.name)
	if his := p.text(row + " .words"); his != hers || len(strings.Fields(his)) != 10 {
		p.Fatalf("the words are %q and %q", his, hers)
	}
	p.shoot("setup-guardians")
	p.pressUntil(row+" [value=verify]", nil, `document.querySelector("`+row+` .mark.sound") != null`)
}

func (p *person) setsUp(times form) {
	p.sees("Continue with Anna, Ben, Cleo")
	p.press("#guardians", nil, "Who keeps your backups?")
	p.eventually(func() bool { // a busy machine can miss a node, and then asks again
		if pagetest.Eval[int](p.b, `[...document.querySelectorAll(".ticks label")].filter(l => l.innerText.startsWith("op-") && !l.control.disabled).map(l => l.control.checked = true).length`) == 4 {
			return true
		}
		p.press("#go-back", nil, "Continue with")
		p.press("#guardians", nil, "Who keeps your backups?")
		return false
	})
	p.shoot("setup-operators")
	p.eventually(func() bool {
		p.press("#operators", times, "Create the vault Shop like this?")
		if pagetest.Eval[bool](p.b, `document.querySelector("#run") != null`) {
			return true
		}
		p.press("#go-back", nil, "Who keeps your backups?")
		return false
	})
	if review := p.text(".review"); strings.Contains(review, "corner shop") || !strings.Contains(review, "Anna, Ben, Cleo; 2 of them") {
		p.Errorf("the review says: %s", review)
	}
	p.shoot("setup-review")
	p.press("#run", nil, "Your files are backed up.")
	p.sees("Print the kit")
	p.shoot("setup-done")
	if kit := p.get("setup/kit"); !strings.Contains(kit, "<html") || !strings.Contains(kit, "Shop") {
		p.Errorf("the kit's page has %d bytes", len(kit))
	}
	if table, _ := os.ReadFile(filepath.Join(p.user, "crontab")); !bytes.Contains(table, []byte("30 3 ")) {
		p.Errorf("no backup is scheduled:\n%s", table)
	}
}

// vetoes a further request with the kit, from the overview. A mistyped word stops nothing.
func (p *person) vetoes(kit string) {
	p.runs(14, "forget", "latest", "--apply", "--reason", "once more")
	p.opens("vault/Shop/", "Guardians")
	p.follow("Veto the request", "None would remain.")
	p.sees("once more")
	p.shoot("owner-veto")
	p.press("#go", form{"kit": "abandon ability"}, "This is not a kit")
	p.press("#go", form{"kit": kit}, "You have vetoed the request")
	p.shoot("owner-vetoed")
	p.opens("vault/Shop/deletions", "once more")
	p.pressUntil("#check", nil, `[...document.querySelectorAll("main .mark")].filter(m => m.innerText == "Vetoed").length == 2`)
}

func (p *person) helps(heir *person) {
	p.opens("", "You guard Shop")
	p.opens("guard/Shop/recovery", "Has the owner lost")
	p.shoot("assist")
	p.press("#begin", nil, "1. Send this line")
	line := p.text(".line")
	heir.opens("recover?guardians", "Call your guardians")
	p.press("#add", form{"line": line}, "Read these words to "+p.name)
	p.shoot("recover-words")
	his := p.text(".person:last-child .words")
	p.opens("guard/Shop/recovery", "can read all data of Shop")
	if hers := p.text(".words"); hers != his {
		p.Fatalf("the words are %q and %q", his, hers)
	}
	p.shoot("assist-words")
	p.press("#give", form{"sure": "yes"}, "Your share is sent")
	p.shoot("assist-given")
}

// compare expects each file exactly once below a folder, and no other.
func (s *story) compare(folder string, files map[string][]byte) {
	same := 0
	s.must(filepath.WalkDir(folder, func(path string, e fs.DirEntry, err error) error {
		if _, name, ours := strings.Cut(path, "/shop/"); err == nil && ours && !e.IsDir() {
			if got, _ := os.ReadFile(path); !bytes.Equal(got, files[name]) {
				s.Errorf("%s differs", path)
			}
			same++
		}
		return err
	}))
	if same != len(files) {
		s.Errorf("%s has %d of %d files", folder, same, len(files))
	}
}
