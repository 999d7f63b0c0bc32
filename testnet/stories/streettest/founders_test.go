//go:build slow

package streettest

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/alone"
	"holdfast/internal/dev/virtualnet"
	"holdfast/node"
	"holdfast/snapshot"
)

func TestAVaultOutlivesItsFounders(t *testing.T) {
	alone.Run(t, func() { Play(t, 1, foundersGo) })
}

// openShop starts a node in a test network, which repairs within minutes. Without an inviter it founds the network.
func openShop(s *Street, inviter *Shop) *Shop {
	shop := s.Add(virtualnet.Line{Up: 10 * virtualnet.Mbit, Down: 50 * virtualnet.Mbit, Delay: 10 * time.Millisecond})
	if inviter == nil {
		shop.enter("1GB", "create", "test-street", "--name", shop.Name)
	} else {
		shop.Join(inviter, "1GB")
	}
	shop.StopNode()
	path := shop.Path("node", "node.toml")
	text, err := os.ReadFile(path)
	s.Must(err)
	s.Must(os.WriteFile(path, append([]byte("repair_after = '2m'\naudit_every = '1m'\nrepair_turn = '10s'\n"), text...), 0o600))
	shop.StartNode()
	return shop
}

// admitAll has each of some shops admit every other one among the newcomers.
func admitAll(s *Street, by, newcomers []*Shop) {
	for _, n := range newcomers {
		for _, shop := range by {
			if shop != n {
				shop.Run("network", "admit", n.Name, "--yes")
			}
		}
	}
}

func shardsOf(shops []*Shop) (total int64) {
	for _, shop := range shops {
		total += shop.NodeStatus().Shards
	}
	return total
}

// foundersGo loses four founders while the owner's machine is off. The first leaves in good order, and the others burn.
func foundersGo(s *Street) {
	founders := []*Shop{openShop(s, nil)}
	for range 3 {
		founders = append(founders, openShop(s, founders[0]))
	}
	owner, photo := s.Add(founders[0].Line), clitest.Noise(100<<10)
	owner.Run("network", "join", strings.TrimSpace(founders[0].Run("network", "invite", "owner", "--merchant", "--quota", "1GB").Out))
	kit, files := owner.Path("kit.txt"), owner.Path("files")
	owner.Run("vault", "create", "shop", "--kit", kit, "--yes", "--absent-after", "5min", "--retention", "0s", "--cooling-off", "0s", "--trash", "60s")
	s.Must(os.Mkdir(files, 0o700))
	s.Must(os.WriteFile(owner.Path("files", "photo"), photo, 0o600))
	owner.Run("backup", files)
	stored := shardsOf(founders)

	var newcomers []*Shop
	for range 4 {
		newcomers = append(newcomers, openShop(s, founders[0]))
	}
	admitAll(s, founders[:2], newcomers)
	view, err := node.ViewAdmissions(newcomers[0].Context(), newcomers[0].NodeDir())
	s.Must(err)
	if len(view.Waiting) != 4 || view.Waiting[0].Needed != 1 || len(view.Waiting[0].Missing) != 2 {
		s.Fatalf("a newcomer sees %+v", view)
	}
	admitAll(s, slices.Concat(founders, newcomers), newcomers)
	pass(time.Minute)

	founders[0].Run("node", "leave")
	founders[0].PowerOff()
	for _, founder := range founders[1:] {
		founder.PowerOff()
		pass(12 * time.Minute)
	}
	if held := shardsOf(newcomers); held < stored {
		s.Fatalf("the newcomers hold %d shards of %d", held, stored)
	}

	empty := s.Add(owner.Line)
	address := regexp.MustCompile(`hfinv1[a-z0-9]+`).FindString(newcomers[3].Run("node", "address").Out)
	empty.Run("recover", "--phrase-file", kit, "--bootstrap", address, "--target", empty.Path("back"))
	host, err := os.Hostname()
	s.Must(err)
	if got, err := os.ReadFile(empty.Path("back", host, snapshot.PathIn(owner.Path("files", "photo")))); err != nil || !bytes.Equal(got, photo) {
		s.Errorf("the file differs: %v", err)
	}

	empty.Run("forget", "latest", "--apply", "--phrase-file", kit)
	s.Await("the freed space", time.Minute, 3*time.Hour, func() bool { return shardsOf(newcomers) == 0 })
}
