//go:build slow

package inspectcmd_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/webpage/pagetest"
	"holdfast/testnet"
)

// A shop's second year, without a terminal: a folder is added, a guardian is replaced, an operator leaves, the
// computer is replaced, and the till's database comes back and opens.
func TestTheSecondYearInABrowser(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "it starts a dozen processes and a browser; TestThePageOnRealNodes runs the same server")
	s := &story{T: t, b: pagetest.OpenFor(t, "http://127.0.0.1:", 20*time.Minute), dir: t.TempDir()}
	net, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 4, Capacity: 2 << 30, Closed: true})
	s.must(err)
	t.Cleanup(func() { s.must(net.Down(context.Background())) })
	s.installProgram()
	shop, till := filepath.Join(s.dir, "shop"), filepath.Join(s.dir, "till")
	s.write(filepath.Join(shop, "prices.csv"), []byte("bread,3\n"))
	operator := s.operator(net, "node-4")
	owner, guardians := s.person("owner"), []*person{s.person("Anna"), s.person("Ben"), s.person("Cleo")}

	line := operator.invitesShop("corner shop")
	s.retold = true
	owner.opens("setup", "Join a network")
	s.press("#read", form{"line": line}, "stores nothing for others")
	s.press("#join", nil, "What should be backed up?")
	s.press("#folders", form{"paths": shop, "name": "Shop"}, "Invite guardians")
	for i, g := range guardians {
		owner.invites(i, g)
	}
	owner.setsUp(form{"retention": "0", "cooling-off": "0"})
	text, err := os.ReadFile(filepath.Join(owner.home, "kit", "Shop-kit.txt"))
	s.must(err)
	// In this vault only the owner changes the operators.
	owner.runs(0, "vault", "change", "--absent-after", "0", "--yes", "--phrase-file", filepath.Join(owner.home, "kit", "Shop-kit.txt"))
	s.must(os.RemoveAll(filepath.Join(owner.home, "kit")))
	s.retold = false
	kit := form{"kit": string(text)}

	closeTill := s.openTill(filepath.Join(till, "sales.db"))
	owner.addsFolder(till)

	guardians[0].losesTheMachine()
	guardians[0] = s.person("Anna's new laptop")
	owner.replaces("Anna", guardians[0], guardians[1:], kit)

	_, err = net.Add(t.Context(), "op-5")
	s.must(err)
	owner.mends(operator)
	operator.leaves()
	owner.follows("op-5", kit)
	owner.completes(guardians[:2], "op-5", kit) // with Anna's new key

	owner.holdsNoKit(string(text))
	owner.losesTheMachine()
	closeTill()
	s.must(os.RemoveAll(till))
	heir, target := s.person("new computer"), filepath.Join(s.dir, "recovered")
	line = s.operator(net, "node-1").invitesShop("corner shop")
	heir.opens("recover", "its 24 words")
	s.press("#recover", form{"kit": string(text), "target": target}, "Your files are back")
	s.shoot("recovered")
	s.checkTill(s.only(target, "sales.db"))
	heir.resumes(filepath.Dir(s.only(target, "prices.csv")), line, kit)
	heir.holdsNoKit(string(text))
	s.leave()
}

// follow opens where a link with some text leads, once the page has it. A check of a busy machine can miss a node.
func (p *person) follow(link, text string) {
	p.Helper()
	var address string
	asked := time.Now()
	p.eventually(func() bool {
		if time.Since(asked) > pressAgain/3 {
			asked = time.Now()
			pagetest.Eval[bool](p.b, `document.querySelector("#check")?.click(), true`)
		}
		const find = `[...document.querySelectorAll("main a")].find(a => a.innerText == %q)?.href ?? ""`
		address = pagetest.Eval[string](p.b, fmt.Sprintf(find, link))
		return address != ""
	})
	p.opens(strings.TrimPrefix(address, p.url), text)
}

func (p *person) invitesShop(name string) (line string) {
	p.opens("node", "Participants")
	p.follow("Invite a shop", "What does the shop do?")
	p.press("#go", form{"name": name, "role": "merchant"}, "Send this line to "+name)
	return p.text(".line")
}

// addsFolder takes a folder that lies beside the job's first one.
func (p *person) addsFolder(folder string) {
	p.opens("vault/Shop/jobs", "Run now")
	address := pagetest.Eval[string](p.b, `document.querySelector('a[href*="do/folders"]').href`)
	p.opens(strings.TrimPrefix(address, p.url), filepath.Base(folder))
	p.b.Click(fmt.Sprintf("input[name=path][value=%q]", folder))
	p.press("#go", nil, "will be backed up too")
	p.press("#confirm", nil, "is changed")
	p.opens("vault/Shop/jobs", folder)
	p.press("#run-0", nil, "The run has succeeded")
}

func (p *person) replaces(name string, successor *person, others []*person, kit form) {
	p.opens("vault/Shop/people", "Cleo")
	p.follow("Replace this guardian", "Who is replaced?")
	p.press("#go", nil, "Send this line to "+name)
	line := p.text(".line")
	successor.opens("guard", "Accept an invitation")
	p.press("#accept", form{"line": line}, "You have agreed to guard Shop")
	hers := p.text(".words")
	p.opens("vault/Shop/people", "Call "+name)
	if his := p.text(".words"); his != hers {
		p.Fatalf("the words are %q and %q", his, hers)
	}
	p.shoot("people")
	p.press("#verify-0", nil, "Appoint as a guardian")
	p.follow("Appoint as a guardian", "In whose place?")
	p.shoot("appoint")
	p.press("#go", nil, name+" takes the place of "+name)
	p.shoot("appoint-preview")
	p.press("#confirm", kit, "The change is requested")
	p.shoot("appoint-waits")
	p.completes(others, "same name, but possibly another person", kit)
}

// completes has guardians approve the open request, and puts it into force. The owner is shown some change.
func (p *person) completes(guardians []*person, change string, kit form) {
	for _, g := range guardians {
		g.opens("", "You guard Shop")
		p.press("#check", nil, "wants to change its rules")
		p.press("details.approve summary", nil, "Yes, approve")
		p.press("details.approve button", nil, "You have approved the request")
	}
	p.opens("vault/Shop/", "Guardians")
	p.press("#check", nil, "Complete the change")
	p.follow("Complete the change", change)
	p.press("#go", kit, "The change is in force")
	p.Log("a change is in force")
}

// mends pastes the line with an operator's address.
func (p *person) mends(operator *person) {
	operator.opens("do/address", "public IP address")
	p.press("#go", form{"ip": "127.0.0.1"}, "Send this line")
	line := p.text(".line")
	p.opens("do/mend", "The operator’s line")
	p.press("#go", form{"line": line}, "is found again")
}

func (p *person) leaves() {
	p.opens("node", "Participants")
	p.follow("Leave the network", "It must keep running")
	p.press("#go", nil, "This node is leaving.")
	p.opens("node", "corner shop has to replace this node")
}

func (p *person) follows(newcomer string, kit form) {
	p.opens("vault/Shop/", "Guardians")
	p.press("#check", nil, "Leaving the network: op-4")
	verdict := p.text("#verdict")
	if strings.Count(verdict, "op-4") != 1 || strings.Contains(verdict, "holdfast ") || strings.Contains(verdict, "nothing to do") {
		p.Errorf("the verdict says: %s", verdict)
	}
	p.follow("Update the operators", "your vault follows")
	p.press("#go", nil, newcomer+" is new to your vault")
	p.press("#confirm", kit, "The change is requested")
}

func (p *person) resumes(folder, invitation string, kit form) {
	p.follow("Back up from this computer", "Lock out the old computer")
	old := pagetest.Eval[string](p.b, `document.querySelector("[name=device]").value`)
	p.press("#go", form{"paths": folder, "device": old, "line": invitation}, "will never again read or add a backup")
	p.press("#confirm", kit, "has not been resumed.") // the till's folder is not back
	p.shoot("resume-done")
	p.opens("vault/Shop/people", "Machines")
	p.press("#check", nil, "locked out")
}

// holdsNoKit looks for the beginning of the words in all files of a person.
func (p *person) holdsNoKit(kit string) {
	_, words, _ := strings.Cut(kit, "\nphrase")
	p.must(filepath.WalkDir(p.user, func(path string, e os.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return nil // a cache changes meanwhile
		}
		if data, _ := os.ReadFile(path); strings.Contains(string(data), strings.TrimSpace(words)[:30]) {
			p.Errorf("%s holds the words", path)
		}
		return nil
	}))
}

// only returns the one file of a name below a folder.
func (s *story) only(folder, name string) string {
	var found []string
	s.must(filepath.WalkDir(folder, func(path string, e os.DirEntry, err error) error {
		if err == nil && e.Name() == name {
			found = append(found, path)
		}
		return err
	}))
	if len(found) != 1 {
		s.Fatalf("%s has %q", folder, found)
	}
	return found[0]
}
