package jobs

import (
	"errors"
	"strconv"
	"time"

	"holdfast/internal/lazy"
)

// vaultKey matches a line that sets the key vault to a plain text.
var vaultKey = lazy.Regexp(`(?m)^(\s*(?:[\w.-]+\.)?vault\s*=\s*)(?:"([\w.-]*)"|'([\w.-]*)')`)

// WithVault returns the draft with a name in place of each value of the key vault that isOld accepts. Stale are the
// jobs that still have such a value, because it is written in an unusual form.
func (d Draft) WithVault(name string, isOld func(ref string) bool) (next Draft, changed bool, stale []string, err error) {
	text := vaultKey().ReplaceAllStringFunc(d.text, func(line string) string {
		if m := vaultKey().FindStringSubmatch(line); isOld(m[2] + m[3]) {
			return m[1] + strconv.Quote(name)
		}
		return line
	})
	if next, err = d.with(text); err != nil {
		return d, false, nil, err
	}
	for _, j := range next.Jobs {
		if isOld(j.Value("vault")) {
			stale = append(stale, j.Name)
		}
	}
	return next, text != d.text, stale, nil
}

// Move lets the records of the jobs that back up into one vault count for another. Both are IDs.
func (b Book) Move(from, to string) (failed error) {
	for _, s := range b.Look(time.Now()) {
		if s.Vault == from && s.Unread == nil {
			s.Vault = to
			failed = errors.Join(failed, b.SetSetup(s.Name, s.Setup))
		}
	}
	return failed
}
