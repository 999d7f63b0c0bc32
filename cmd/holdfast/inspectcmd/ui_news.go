package inspectcmd

import (
	"context"
	"io"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault"
	"holdfast/web/overview"
)

// newsForPage lists what holdfast news shows on a terminal. Several may run at once, so each has an App of its own.
func newsForPage(ctx context.Context, s *vault.Session) overview.News {
	a := &cli.App{Out: io.Discard, Err: io.Discard, Vault: s.Replica.Name(), Hints: &cli.HintFlags{}, Stored: &cli.Stored{}}
	l, err := announce.List(ctx, a, s, false)
	all := overview.News{MayLack: err != nil || !l.IsComplete() || a.ToldCount() > 0}
	for _, line := range announce.VoiceOf(s).Lines(l.News) {
		all.Events = append(all.Events, overview.Event{Time: line.Time, Kind: line.Kind, Text: a.Sprintf("%v", line.Text)})
	}
	return all
}
