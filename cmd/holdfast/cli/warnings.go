package cli

import (
	"strings"

	"holdfast/app/messages"
	"holdfast/store/seats"
	"holdfast/vault"
)

func isAboutOwnDisk(line string) bool {
	zone, _, _ := strings.Cut(strings.TrimPrefix(line, `zone "`), `"`)
	_, isOwn := seats.ParseZone(zone)
	return isOwn
}

// SayLaw says who holds more shards of a segment than may be lost together, where the
// operators that there are leave no other way.
func (a *App) SayLaw(broken []string) {
	if a.JSON {
		return // it stands in the result
	}
	for _, line := range broken {
		if isAboutOwnDisk(line) { // its owner has chosen that, and status says what it means
			continue
		}
		a.WarnAs(messages.WarnNarrowSpread, "%s: the available operators allow no better spread, so the data would not survive its loss; add operators in other zones", line)
	}
}

// WarnIfCannotAdd tells a dry run what would stop the real command at its start, as far as this machine knows.
func (a *App) WarnIfCannotAdd(s *vault.Session) {
	if r := s.Replica.Rights(); !r.CanAppend() {
		a.Warn("without --dry-run the command would fail: this device's grant says %q", r)
	} else if err := s.Replica.CheckGrant(); err != nil {
		a.Warn("without --dry-run the command would fail: %v", err)
	}
}
