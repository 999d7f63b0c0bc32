//go:build slow

package claimsearch

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"holdfast/cmd/holdfast/exit"
)

var acceptsLoss = regexp.MustCompile(`--accept-loss|--start-over|are lost|` + givesUp.String())

// askHeir recovers on an empty machine that has only the kit, and ever fewer of the holders. Once that fails, the hint
// must lead to each copy before it gives anything up.
func (t trial) askHeir() {
	if len(t.offsite) == 0 {
		return
	}
	kit, holders := t.kitWithCopies(), t.after().holders
	for _, left := range [][]*disk{holders[len(holders)/2:], nil} {
		heir := t.newMachine()
		target := t.path(heir, "back")
		r := t.runOn(heir, append([]string{"recover", "--phrase-file", kit, "--target", target}, t.revive(left)...)...)
		t.switchOff()
		if r.code == 0 || r.code == exit.Unread.Code {
			continue
		}
		saving := acceptsLoss.Split(r.reported.Failure.Plan.String(), 2)[0]
		for _, c := range t.offsite {
			t.followToCopy(heir, target, saving, c)
		}
		return
	}
}

// kitWithCopies returns the kit of an owner who has written each copy on it, as status tells him to.
func (t trial) kitWithCopies() string {
	text, err := os.ReadFile(t.kit())
	for _, c := range t.offsite {
		text = fmt.Appendf(text, "\ncopy: %s\n", c.address())
	}
	file := t.path(site, t.fresh("kit"))
	t.must(err, os.WriteFile(file, text, 0o600))
	return file
}

// followToCopy runs the printed command for a copy. The heir adds its key, and names its disk where he has mounted it.
func (t trial) followToCopy(heir, target, hint string, c *offsite) {
	printed := regexp.MustCompile(`holdfast (recover [^;]*) --offsite '?` + regexp.QuoteMeta(c.address())).FindStringSubmatch(hint)
	if printed == nil {
		t.found("an empty machine is not led to %s: %s", c.name(), hint)
		return
	}
	t.must(os.RemoveAll(target))
	flags, done := c.open()
	r := t.runOn(heir, append(strings.Fields(printed[1]), flags...)...)
	done()
	restored, _ := os.ReadDir(target)
	if len(restored) == 0 && len(t.owed) > 0 && len(t.lacking(t.owed, remains{copies: []*offsite{c}}, t.kit())) == 0 {
		t.found("%s has everything, but the hint restores nothing: %s", c.name(), r)
	}
}
