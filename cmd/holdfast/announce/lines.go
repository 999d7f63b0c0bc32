package announce

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/health/situation"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/news"
)

// VoiceOf words a vault's news for a person at this machine.
func VoiceOf(s *vault.Session) newstext.Voice {
	return newstext.Voice{Store: situation.Of(s.Replica.Home.Dir, s.Replica.Charter()), Own: local.LoadRecorded(s.Replica.Home.VaultDir(s.Replica.Name()))}
}

// IsForPerson reports whether a stream gets news in a person's words. JSON, a pipe and --verbose get each event in full.
func IsForPerson(a *cli.App, isTerminal bool) bool { return isTerminal && !a.JSON && a.Verbose == 0 }

// LinesFor returns the lines that a stream gets.
func LinesFor(a *cli.App, isTerminal bool, s *vault.Session, list []news.News) []newstext.Line {
	if len(list) == 0 || !IsForPerson(a, isTerminal) {
		return newstext.Voice{}.Lines(list)
	}
	return VoiceOf(s).Lines(list)
}
