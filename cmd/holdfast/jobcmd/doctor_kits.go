package jobcmd

import (
	"context"
	"os"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health/doctor"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/recovery/keptkit"
	"holdfast/vault"
	"holdfast/vault/local"
)

func findKits(ctx context.Context, h local.Home) doctor.Kits {
	dirs := []string{cli.Absolute(h.Dir), cli.Absolute(".")}
	if dir, err := os.UserHomeDir(); err == nil {
		dirs = append(dirs, cli.Absolute(dir))
	}
	return doctor.FindKits(ctx, h, dirs...)
}

func (e *examination) kits() {
	for _, path := range e.onDisk.Found {
		e.note(node.Dubious, "kit", kitHint(e.home, path), "%s holds a vault's recovery kit, which gives a thief all of its data", path)
	}
	if len(e.onDisk.Unread) > 0 {
		e.note(node.Skipped, "kit", remedy.Remedy{}, "not searched: %s", prose.Some(e.onDisk.Unread))
	}
	if len(e.onDisk.Found) == 0 {
		e.good("kit", "none under a usual name in the home folder or the current one")
	}
}

// kitHint advises no deletion but the one that first asks for words from a copy: any file may be the only kit.
func kitHint(h local.Home, path string) remedy.Remedy {
	if keptkit.HasOtherText(path) {
		return remedy.Stepf("it has other text too: once the kit is on paper, take the words out of that file")
	}
	if name, found := keptkit.Remover(h, path); found {
		return remedy.Stepf("it may be the only copy: print it, and then: %v", remedy.Command{"vault", "paper", "--printed", "--vault", name})
	}
	return remedy.Stepf("it may be the only copy: take it or its disk away from this machine")
}

// storedKits names the files of the vault's kit that its own snapshots have. Only new words cure that for certain: a
// reader may have taken the old ones, and holds and off-site copies keep what a rewrite takes out.
func (e *examination) storedKits(ctx context.Context, s *vault.Session) {
	if s.Replica.CheckRead() != nil {
		return
	}
	search := doctor.StoredKitSearch{
		Catalog: s.Catalog, Kit: keptkit.NewMatcher(e.home, s.Replica.Profile), Paths: slices.Concat(keptkit.Paths(e.home), e.onDisk.Found),
	}
	found, err := search.Run(ctx)
	for _, kit := range found {
		hint := remedy.Stepf("get a new kit, after which the old words open no new backup: %v", remedy.Command{"vault", "move"})
		e.note(node.Dubious, "kit", hint, "the recovery kit is in %s, most recently %.8s, so each machine that may read can take over the vault: %s",
			prose.Plural(len(kit.Snapshots), "snapshot"), kit.Snapshots[len(kit.Snapshots)-1], kit.Path)
	}
	if err != nil && ctx.Err() == nil {
		e.note(node.Skipped, "kit", remedy.Remedy{}, "not all snapshots were searched for the kit: %v", err)
	}
}
