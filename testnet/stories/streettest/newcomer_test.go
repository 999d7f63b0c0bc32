//go:build slow

package streettest

import (
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/alone"
)

func TestMachinesGoOnWithTheLineOfANewcomer(t *testing.T) {
	alone.Run(t, func() { Play(t, 3, returnAfterTheFounders) })
}

// returnAfterTheFounders replaces all four founders while the vault's machines are off. Each gets the line in another way.
func returnAfterTheFounders(s *Street) {
	founders := []*Shop{openShop(s, nil)}
	for range 3 {
		founders = append(founders, openShop(s, founders[0]))
	}
	owner := s.Add(founders[0].Line)
	owner.Run("network", "join", strings.TrimSpace(founders[0].Run("network", "invite", "owner", "--merchant", "--quota", "1GB").Out))
	kit, files := owner.Path("kit.txt"), owner.Path("files")
	owner.Run("vault", "create", "shop", "--kit", kit, "--yes", "--absent-after", "5min")
	s.Must(os.Mkdir(files, 0o700))
	s.Must(os.WriteFile(owner.Path("files", "note"), []byte("text"), 0o600))
	owner.Run("backup", files)
	device := func(name, rights string) *Shop {
		shop := s.Add(owner.Line)
		shop.Run("vault", "join", "--phrase-file", kit, "--device", name, "--rights", rights)
		return shop
	}
	gateway, till, desk, laptop := device("gateway", "gateway"), device("till", "append"), device("desk", "full"), device("laptop", "full")

	var newcomers []*Shop
	for range 4 {
		newcomers = append(newcomers, openShop(s, founders[0]))
	}
	admitAll(s, slices.Concat(founders, newcomers), newcomers)
	pass(time.Minute)
	for _, founder := range founders {
		founder.PowerOff()
		pass(12 * time.Minute)
	}
	line := regexp.MustCompile(`hfinv1[a-z0-9]+`).FindString(newcomers[3].Run("node", "address").Out)

	if r := owner.Try(owner.Context(), "backup", files); !strings.Contains(r.Err, "holdfast network mend LINE") {
		s.Errorf("the failed backup names no step: %s", r.Err)
	}
	owner.Run("network", "mend", line)
	if r := owner.Run("network", "status"); !strings.Contains(r.Out, newcomers[0].Name) {
		s.Errorf("the list lacks the newcomers: %s", r.Out)
	}
	owner.Run("backup", files)

	desk.Run("setup", files, "--bootstrap", line, "--yes", "--no-schedule", "--no-notify")
	for shop, command := range map[*Shop][]string{till: {"vault", "join"}, laptop: {"recover"}} {
		r := shop.Try(shop.Context(), append(command, "--bootstrap", line, "--phrase-file", kit)...)
		if !strings.Contains(r.Err, "vault shop on this machine now uses that address") {
			s.Errorf("%v says: %s", command, r.Err)
		}
		shop.Run("backup", files)
	}

	gateway.Run("network", "mend", line)
	g := gateway.Serve()
	g.Do(http.MethodPut, "/photos", nil)
	g.Do(http.MethodPut, "/photos/one", []byte("a photo"))
	g.Stop()
}
