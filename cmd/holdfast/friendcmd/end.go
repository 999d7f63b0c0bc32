package friendcmd

import (
	"context"
	"errors"

	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/friend"
	"holdfast/offsite/friend/keptstore"
)

func (k *keeping) end(ctx context.Context, s friend.Space) (err error) {
	if k.now {
		return k.endNow(ctx, s)
	}
	if s.Ends, err = k.home.GiveNotice(s.ID); err != nil {
		return err
	}
	k.emitSpace(k.home.HoldingOf(s))
	k.Say("notice is given: %s takes no more backups, and is deleted on %s", s.Label(), health.Date(s.Ends, k.Clock()))
	k.Say("its owner can read it until then, and is told by that machine's next run")
	k.Say("to withdraw the notice: %v", s.Command("--offer", "SIZE"))
	k.warnIfStopped()
	return nil
}

func (k *keeping) endNow(ctx context.Context, s friend.Space) error {
	if held := k.home.HoldingOf(s); held.Versions > held.Probes {
		k.Warn("this deletes the %s in %s for good; it may be its owner's last copy", prose.FormatSize(held.Bytes), s.Folder())
	}
	if err := k.confirm(ctx, "take the space of "+s.Label()+" back now?"); err != nil {
		return err
	}
	switch err := k.home.End(s); {
	case errors.Is(err, keptstore.ErrAbsent):
		k.Warn("%s is not there; the service deletes it if its disk returns within 60 days", s.Folder())
	case err != nil:
		return err
	}
	s.Ended = true
	k.emitSpace(friend.Holding{Space: s})
	k.Say("the space of %s is taken back; the service tells its owner at that machine's next run", s.Label())
	if all, _, _ := k.spaces(); len(all) == 0 { // it has just been read
		k.Say("after that, to remove the service: %v", remedy.Command{"offsite", "keep", "--stop"})
	}
	return nil
}
