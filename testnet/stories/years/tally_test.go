//go:build slow

package years

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// tally counts what people have typed. A look at a status is free.
type tally struct {
	commands []string // of holdfast, without their flags
	kit      int
}

func (t tally) String() string {
	return fmt.Sprintf("%d commands, %d uses of the kit %q", len(t.commands), t.kit, t.commands)
}

// counting adds the commands of a function to a tally.
func (n *network) counting(t *tally, f func()) {
	n.tally, n.typed, n.status, n.acted = t, nil, result{}, true
	f()
	for _, args := range n.typed {
		name := strings.TrimSpace(regexp.MustCompile(`^([a-z][a-z3]+ ){1,3}`).FindString(strings.Join(args, " ") + " "))
		if slices.Contains([]string{"vault show", "vault device list", "s3 key list"}, name) {
			continue
		}
		t.commands = append(t.commands, name)
		if slices.Contains(args, n.kit) {
			t.kit++
		}
	}
	n.tally = &tally{}
}

func (n *network) tallyOf(a *act) *tally {
	if a.upkeep || n.current.isMended {
		return &n.current.upkeep
	}
	return &n.current.effort
}

// checkEffort holds a move, and a dead server whose keys were saved, to four commands and one use of the kit.
func (n *network) checkEffort(r *replacement) {
	keepsSeat := r.fate == moves || r.fate == dies
	tooMany := len(r.effort.commands) > 4 || r.effort.kit > 1
	if keepsSeat && !r.server.gone && tooMany {
		n.fail(cheap, "a server that %s takes %s", r.fate, r.effort)
	}
}
