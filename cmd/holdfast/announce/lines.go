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

// LinesFor returns the lines of some news. JSON and --verbose get each event in full.
func LinesFor(a *cli.App, s *vault.Session, list []news.News) []newstext.Line {
	if len(list) == 0 || a.WantsDetails() {
		return newstext.Voice{}.Lines(list)
	}
	return VoiceOf(s).Lines(list)
}
