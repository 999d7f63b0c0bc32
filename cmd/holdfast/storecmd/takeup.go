package storecmd

import (
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/health/situation"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// takeUp is store add for a folder of the store that has another path now.
//
// SPEC: It is used under a new path only when you name that path, since it may be an old copy.
func (m *machine) takeUp(ctx context.Context, known seats.Folder, path string, words ownerFlags) error {
	m.store.AcceptsOlder = words.acceptsLoss
	if _, err := m.store.Plan([]string{path}); err != nil {
		return err
	}
	question := fmt.Sprintf("Use %s in the place of %s from now on?", path, known.Path)
	if err := m.agree(ctx, question, words.yes); err != nil {
		return err
	}
	p, err := m.store.Apply(ctx, []string{path})
	if err != nil {
		return err
	}
	thisstore.WarnOf(m.App, p)
	if err := thisstore.Start(ctx); err != nil {
		return err
	}
	return m.list(ctx)
}

// checkNotMoved keeps a disk from being given up that has only come up under another path.
func (m *machine) checkNotMoved(old seats.Folder) error {
	if !errors.Is(ownstore.CheckFolder(m.layout, old), ownstore.ErrAbsent) {
		return nil
	}
	found := m.layout.Find(old)
	if len(found) == 0 {
		return nil
	}
	return exit.WithHint(fmt.Errorf("nothing was replaced: the folder from %s is in %s now", old.Path, found[0]), exit.Usage,
		"if that is an older copy, unmount it, and run the command again; if it is the disk itself, use it there: "+situation.TakeUp(found[0]).String())
}
