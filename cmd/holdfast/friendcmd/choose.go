package friendcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/offsite/friend"
	"holdfast/offsite/friend/keptstore"
	"holdfast/p2p/friendrpc"
)

func hintOffer() remedy.Remedy {
	return remedy.Stepf("to keep a friend's copy: %v", remedy.Command{"offsite", "keep", "DIR", "--offer", "500GB"})
}

// isMeant reports whether a space matches the name and the folder on the command line. An absent one matches every space.
func (k *keeping) isMeant(s friend.Space) bool {
	hasName := k.name == "" || s.IsCalled(k.name)
	return hasName && (k.dir == "" || isSameFolder(s.Dir, k.dir))
}

func isSameFolder(a, b string) bool {
	if a == b { // it may be absent, or hang
		return true
	}
	first, absent := os.Stat(a)
	second, err := os.Stat(b)
	return absent == nil && err == nil && os.SameFile(first, second)
}

// spaces returns all that this machine keeps, and those of them that are meant.
func (k *keeping) spaces() (all, meant []friend.Space, _ error) {
	settings, err := k.home.Load()
	all = settings.Kept()
	return all, slices.DeleteFunc(slices.Clone(all), func(s friend.Space) bool { return !k.isMeant(s) }), err
}

// space returns the one space that is meant.
func (k *keeping) space() (friend.Space, error) {
	all, meant, err := k.spaces()
	switch {
	case err != nil:
		return friend.Space{}, err
	case len(meant) == 0:
		return friend.Space{}, noneMeant(all)
	case len(meant) > 1:
		return friend.Space{}, exit.WithHint(errors.New("this machine keeps several copies"), exit.Usage, "add --name with one of: "+namesOf(meant))
	}
	return meant[0], nil
}

func noneMeant(all []friend.Space) error {
	if len(all) == 0 {
		return friend.ErrUnused
	}
	return exit.WithRemedy(fmt.Errorf("no such copy is kept here, only: %s", namesOf(all)), exit.Usage, remedy.Stepf("to see their folders: %v", remedy.Command{"offsite", "keep"}))
}

func namesOf(all []friend.Space) string {
	var names []string
	for _, s := range all {
		names = append(names, s.Label())
	}
	return strings.Join(names, ", ")
}

// onSpace makes an action of one that is about a space.
func (k *keeping) onSpace(do func(context.Context, friend.Space) error) func(context.Context) error {
	return func(ctx context.Context) error {
		s, err := k.space()
		if err != nil {
			return err
		}
		return explainFor(s, do(ctx, s))
	}
}

func explainFor(s friend.Space, err error) error {
	switch {
	case errors.As(err, new(remedy.Error)):
	case errors.Is(err, keptstore.ErrAbsent):
		return exit.WithRemedy(fmt.Errorf("%s: %w", s.Folder(), err), exit.Config, s.DiskStep())
	case errors.Is(err, keptstore.ErrFull):
		return exit.WithRemedy(err, exit.Full, remedy.Stepf("offer more, and run the command again: %v", s.Command("--offer", "SIZE")))
	case errors.Is(err, friendrpc.ErrNotice):
		return exit.WithRemedy(errors.New("you have given notice for this space"), exit.Usage, remedy.Stepf("to withdraw it: %v", s.Command("--offer", "SIZE")))
	}
	return err
}

// confirm returns nil if the person agrees, or has given --yes.
func (k *keeping) confirm(ctx context.Context, question string) error {
	if k.yes {
		return nil
	}
	if !k.CanAsk() {
		return exit.WithHint(errors.New("nothing was changed: there is no terminal to ask on"), exit.Usage, "if you mean it, add --yes")
	}
	answer, err := k.AskLine(ctx, question+" [y/N]")
	if err == nil && !slices.Contains([]string{"y", "yes"}, strings.ToLower(strings.TrimSpace(answer))) {
		return exit.WithHint(errors.New("declined; nothing was changed"), exit.Failed, "to go ahead, run the same command again and answer yes")
	}
	return err
}
