package friendcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/lazy"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/shell"
	"holdfast/offsite/friend"
	"holdfast/p2p/network/invitation"
)

const (
	defaultName = "friend"
	leastOffer  = 1_000_000
)

// spaceName is safe in the name of a folder on every system.
var spaceName = lazy.Regexp(`^[\pL\pN][\pL\pM\pN_-]{0,31}$`)

// makeOffer can be repeated. The line comes last, when the service listens.
func (k *keeping) makeOffer(ctx context.Context) error {
	offer, err := cli.ParseSize(k.offer)
	if err != nil {
		return exit.BadValue("offer", err)
	}
	if offer < leastOffer {
		return exit.BadValuef("offer", "%s is less than 1MB; write a size with its unit, such as 500GB", k.offer)
	}
	s, err := k.offerSpace(offer)
	if err != nil {
		return explainFor(s, err)
	}
	finish := func(ctx context.Context) error {
		if k.home.NeedsLine(s) {
			return k.printLine(ctx, s, invitation.Keep)
		}
		k.Say("the line of %s was printed earlier; a new one cuts off the machine that used it: %v", s.Label(), s.Command("--new-line"))
		k.Say("for another friend, add --name with a new name")
		return nil
	}
	if k.serve {
		return k.runService(ctx, finish)
	}
	if err := k.ensureService(ctx); err != nil {
		return err
	}
	return finish(ctx)
}

// offerSpace makes the space that is meant, or changes its size.
func (k *keeping) offerSpace(offer int64) (s friend.Space, err error) {
	all, meant, err := k.spaces()
	if err != nil {
		return s, err
	}
	isNew := len(meant) == 0
	if isNew {
		err = k.checkNew(all)
	} else {
		s, err = k.space()
	}
	if err == nil {
		err = k.saveReach()
	}
	if err != nil {
		return s, err
	}
	if isNew {
		s, err = k.home.Offer(k.dir, cmp.Or(k.name, defaultName), offer)
	} else {
		err = k.changeOffer(s, offer)
	}
	if linkguard.IsDenied(err) {
		return s, exit.WithHint(err, exit.Usage, "give this user access to that folder, as with chown, or name another")
	}
	if err != nil {
		return s, err
	}
	s.Offer = offer
	return s, k.sayOffered(s)
}

func (k *keeping) checkNew(others []friend.Space) error {
	name := cmp.Or(k.name, defaultName)
	if i := slices.IndexFunc(others, func(s friend.Space) bool { return s.IsCalled(name) }); i >= 0 {
		return exit.WithRemedy(fmt.Errorf("a copy is already kept as %s, in %s", name, others[i].Dir), exit.Usage,
			remedy.Stepf("for another friend, add --name with a new name; to have that space here: %v", others[i].Command("--move-here "+shell.Quote(k.dir))))
	}
	if k.dir == "" {
		return exit.WithRemedy(errors.New("a new space needs a folder"), exit.Usage, hintOffer())
	}
	return checkName("--name", name)
}

// changeOffer leaves a notice alone under --serve, which may be the unchanging command line of a container.
func (k *keeping) changeOffer(s friend.Space, offer int64) error {
	if err := k.home.SetOffer(s.ID, offer); err != nil || s.Ends.IsZero() || k.serve {
		return err
	}
	if err := k.home.WithdrawNotice(s.ID); err != nil {
		return err
	}
	k.Say("the notice is withdrawn")
	return nil
}

// sayOffered fails for a folder that cannot be used, unless a service is to run here: that must tell the owner.
func (k *keeping) sayOffered(s friend.Space) error {
	held := k.home.HoldingOf(s)
	if held.Fault != nil && k.serve {
		return nil
	}
	if held.Fault != nil {
		return held.Fault
	}
	k.emitSpace(held)
	k.Say("%s has %s in %s", s.Label(), prose.FormatSize(s.Offer), s.Folder())
	switch rest := s.Offer - held.Counted(); {
	case rest < 0:
		k.WarnAs(messages.WarnLittleRoom, "the copy already takes %s; it stays, but no more backups fit", prose.FormatSize(held.Counted()))
	case rest > held.Room:
		k.WarnAs(messages.WarnLittleRoom, "that disk has space for only %s more", prose.FormatSize(held.Room))
	}
	if mounts.IsVolatile(s.Dir) {
		k.WarnAs(messages.WarnVolatile, "%s is in memory, so the copy is lost at each reboot", s.Dir)
	}
	return nil
}

// move takes DIR for the new place, so only the name chooses the space.
func (k *keeping) move(ctx context.Context) error {
	dir := k.dir
	k.dir = ""
	if dir == "" {
		return exit.Usagef("--move-here needs the folder: holdfast offsite keep DIR --move-here")
	}
	s, err := k.space()
	if err != nil {
		return err
	}
	beginsEmpty := false
	err = k.home.Move(s, dir, func() error {
		beginsEmpty = true
		k.Warn("the copy of %s is not in %s; if its disk is only unplugged, plug it in instead", s.Label(), dir)
		return k.confirm(ctx, "begin empty there?")
	})
	if errors.Is(err, friend.ErrNotMoved) {
		return exit.WithHint(err, exit.Usage, "copy that folder into "+dir+" with its dates, as cp -a does, and run the command again")
	}
	if err != nil {
		return err
	}
	s.Dir = dir
	k.emitSpace(k.home.HoldingOf(s))
	k.Say("%s is now kept in %s", s.Label(), s.Folder())
	if beginsEmpty {
		k.Say("tell its owner that the copy was lost; that machine's next run sends it again, or at once: %v", remedy.Command{"offsite", "run"})
	}
	return nil
}
