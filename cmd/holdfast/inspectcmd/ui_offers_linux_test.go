//go:build slow

package inspectcmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/webpage/pagetest"
)

// A shop creates a closed network, which a second one joins, and offers space for a friend's copy. Both install a service.
func TestOffersInABrowser(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "it starts a browser and several processes")
	s := &story{T: t, b: pagetest.OpenFor(t, "http://127.0.0.1:", 10*time.Minute), dir: t.TempDir()}
	s.installProgram()
	founder := s.person("founder")
	founder.opens("do/create", "Name of the network")
	s.press("#go", form{"network": "High Street", "name": "bakery", "offer": "1", "listen": "/ip4/127.0.0.1/tcp/0"}, "high-street is created")
	s.sees("Other machines may not reach this node")
	s.seesNothingGreen("network-created")
	founder.hasService("node")

	line := founder.invitesShop("books")
	s.sees("The line works only on this machine")
	s.seesNothingGreen("network-invited")
	s.person("books").opens("setup", "Join a network")
	s.press("#read", form{"line": line}, "stores nothing for others")
	s.press("#join", nil, "has joined the network high-street")

	founder.keepsACopy()
	s.leave()
}

func (p *person) hasService(name string) {
	p.Helper()
	table, err := os.ReadFile(filepath.Join(p.user, "crontab"))
	p.must(err)
	if !strings.Contains(string(table), "holdfast-"+name) {
		p.Errorf("no service of the %s is installed:\n%s", name, table)
	}
}

func (p *person) keepsACopy() {
	folder := filepath.Join(p.user, "big")
	p.must(os.Mkdir(folder, 0o700))
	p.Cleanup(func() { p.runs(0, "offsite", "keep", "--stop") })
	p.opens("do/keep-copy", "Folder for the copy")
	p.press("#go", form{"name": "anna", "folder": "~/big", "offer": "1", "listen": "127.0.0.1:0"}, "anna can store up to 1 GB")
	p.press("#confirm", nil, "Send this line to anna")
	p.sees("no other can reach its address")
	p.shoot("friend-offered")
	p.hasService("keep")
	p.opens("kept", "anna")
}
