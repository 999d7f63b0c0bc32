package inspectcmd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/view/tree"
)

// mostTold bounds the warnings that are remembered so as not to repeat them.
const mostTold = 4096

// serving is what mount and browse share: the tree, and what could not be read of it.
type serving struct {
	a       *cli.App
	filter  catalog.Filter
	refresh cli.Span

	mu    sync.Mutex
	told  map[string]bool
	worst error
}

func (s *serving) flags(c *cobra.Command) {
	s.refresh = cli.Span(5 * time.Minute)
	snaps.FilterFlags(c, &s.filter)
	c.Flags().Var(&s.refresh, "refresh", "how often to look for new snapshots; 0 never does, so latest stays the same")
}

// run calls serve with the tree. Ctrl-C is the usual end and no failure; a failed read is one.
func (s *serving) run(ctx context.Context, serve func(*tree.Tree) error) error {
	t, err := tree.New(ctx, tree.Config{Connect: s.connect, Every: time.Duration(s.refresh), Warn: s.warn, Failed: s.failed})
	if err != nil {
		return err
	}
	err = serve(t)
	t.Close()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || s.worst == nil {
		return err
	}
	return exit.WithRemedy(fmt.Errorf("not everything could be read: %w", s.worst), exitOfServed(s.worst),
		remedy.Stepf("copies of what the warnings name are incomplete; %v says whether data is lost", remedy.Command{"check"}))
}

func (s *serving) connect(ctx context.Context) (tree.Vault, error) {
	o, err := s.a.PromptOptions()
	if err != nil {
		return tree.Vault{}, err
	}
	o.Reads, o.Serves, o.Warn = true, true, s.warn
	session, _, err := s.a.SyncedWith(ctx, o)
	if err != nil {
		return tree.Vault{}, err
	}
	snaps.TellUnmatchedFilter(ctx, session, s.filter, func(format string, args ...any) { s.warn(fmt.Sprintf(format, args...)) })
	return session.Serve(ctx, s.filter)
}

// warn says each thing once: the kernel repeats failed reads, and each refresh its warnings.
func (s *serving) warn(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.told == nil || len(s.told) == mostTold {
		s.told = map[string]bool{}
	}
	if short := prose.Cut(text, 400); !s.told[short] {
		s.told[short] = true
		s.a.Warn("%s", text)
	}
}

func (s *serving) failed(err error) {
	s.warn(err.Error())
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.worst == nil || exitOfServed(err).Code > exitOfServed(s.worst).Code {
		s.worst = err
	}
}

func exitOfServed(err error) exit.Kind {
	switch {
	case exit.IsLost(err):
		return exit.Lost
	case errors.Is(err, object.ErrOutOfReach):
		return exit.OutOfReach
	}
	return exit.Unread
}
