package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/remedy"
	"holdfast/internal/system/mounts"
	"holdfast/p2p/network/pass"
)

func (s *session) storeJSON() (all []messages.StoreFolder) {
	for _, f := range s.plan.Own.Folders {
		all = append(all, messages.StoreFolder{Path: f.Path, Disk: f.Disk, Seats: len(s.plan.Own.In(f))})
	}
	return all
}

// showStore says beforehand what a store protects from, and what a dead disk will take.
func (s *session) showStore(context.Context) error {
	if s.plan.GivesUp() {
		s.showStartOver()
	}
	s.showDisks()
	for _, f := range s.plan.Own.Folders {
		if mounts.IsVolatile(f.Path) {
			s.WarnAs(messages.WarnVolatile, "%s is in memory or inside a container, so the data will not last; use a disk or a volume", f.Path)
		}
	}
	if home := cli.Absolute(s.plan.Home.Dir); mounts.IsVolatile(home) {
		s.WarnAs(messages.WarnVolatile, "the keys and the kit in %s will not last, and nothing else opens the data; copy the kit now, and set %s to a folder on a disk or a volume", home, cli.EnvHome)
	}
	if len(s.plan.People) == 0 && !s.brief {
		s.say("To survive the loss of this machine, add an off-site copy later, or move the vault into a network.")
	}
	return nil
}

func (s *session) showDisks() {
	if s.brief && s.plan.Own.New && len(s.plan.Own.Folders) == 1 {
		s.say("Your data will be kept in %s, encrypted and at twice its size. "+
			"It survives mistakes and bad sectors, but not the loss of that disk.", s.plan.Own.Folders[0].Path)
		return
	}
	s.say("Your data will be kept on this machine, encrypted and at twice its size, in:")
	for _, f := range s.storeJSON() {
		share := fmt.Sprintf("%-9s", thisstore.Share(f.Seats))
		s.line("  disk %d  %s  %s", f.Disk, share, f.Path)
	}
	s.say("%v", thisstore.PromiseOf(s.plan.Own.Layout))
}

const threeWays = `There are three ways to start:
  alone, on your own disks:  holdfast setup PATH --store DIR
  found a network:           holdfast network create NAME --name YOU --offer 1TB
  join one, by invitation:   holdfast network join CODE`

// errNowhere ends a set-up on a machine that has neither a store nor a network.
func errNowhere() error {
	return exit.WithRemedy(errors.New("this machine has no place for backups yet"), exit.Usage,
		remedy.Stepf("to start alone on your own disks: %v", remedy.Command{"setup", "PATH", "--store", "DIR"}),
		remedy.Stepf("to found a network: %v", remedy.Command{"network", "create"}),
		remedy.Stepf("to join one: %v; for an open network, add --bootstrap ADDR", remedy.Command{"network", "join", "CODE"}))
}

// offerWays lets a person on an empty machine choose how to start. Starting alone goes on at once.
func (s *session) offerWays(ctx context.Context) error {
	names, _ := s.plan.Home.Names() // findVault reports that
	_, noNetwork := pass.Open(s.plan.Home.Dir)
	isEmpty := len(names) == 0 && errors.Is(noNetwork, pass.ErrNone) && setup.LastKit(s.plan.Home).Kit == nil
	hasChosen := len(s.plan.Store)+len(s.bootstrap) > 0 || s.plan.Phrase != ""
	if !s.asks(isEmpty && !hasChosen) {
		return nil
	}
	for line := range strings.SplitSeq(threeWays, "\n") {
		s.line("%s", line)
	}
	var folder string
	err := s.ask(ctx, "To start alone, type a folder on another disk; Enter stops", &folder, func(text string) (err error) {
		if text != "" {
			_, err = thisstore.Folders{typedPath(text)}.Plan(s.App)
		}
		return err
	})
	if err != nil || folder == "" {
		return cmp.Or(err, errNowhere())
	}
	s.plan.Store = thisstore.Folders{typedPath(folder)}
	return nil
}
