//go:build slow

package scenario

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
)

// An operator is taken off the roster of his network by mistake: his node says so, the others go on
// without it, and when he is on the roster again so does it.
func TestOperatorIsTakenOffTheRoster(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	roster := filepath.Join(dir, "roster.toml")
	write := func(operators ...int) {
		t.Helper()
		var text strings.Builder
		for _, i := range operators {
			name := fmt.Sprintf("op-%d", i)
			key, _, err := identity.ReadKeyFile(filepath.Join(dir, "net", "operators", name+".key"), identity.OperatorKey)
			must(t, err)
			fmt.Fprintf(&text, "[[operator]]\nkey = %q\nname = %q\n", key.Public(), name)
		}
		must(t, os.WriteFile(roster+".new", []byte(text.String()), 0o600))
		must(t, os.Rename(roster+".new", roster))
	}
	var once sync.Once
	closed := func(name string, c *nodeconfig.Config) {
		once.Do(func() { write(1, 2, 3, 4) }) // their keys are there
		soakPace(name, c)
		c.Admission, c.Roster = nodeconfig.AdmissionRoster, roster
	}
	w := newWorld(t, Config{Dir: dir, Network: testnet.Config{Nodes: 4, Node: closed}, Seed: newSeed(t)})
	w.complete(t)
	write(1, 2, 4)
	w.wantAlerts(t, "node-3", "roster")
	must(t, w.Tree.Change())
	w.certified(t)
	w.wantAlerts(t, "node-1")
	write(1, 2, 3, 4)
	w.wantAlerts(t, "node-3")
	w.complete(t)
	w.recovered(t)
}
