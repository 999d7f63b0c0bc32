package friendcmd

import (
	"context"
	"errors"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/typed"
	"holdfast/offsite/friend"
)

func (k *keeping) rename(_ context.Context, s friend.Space) error {
	name := strings.ToLower(typed.Name(k.newName))
	if err := checkName("--rename", name); err != nil {
		return err
	}
	err := k.home.Rename(s.ID, name)
	if errors.Is(err, friend.ErrNameTaken) {
		return exit.Usagef("--rename %s: %w", name, err)
	}
	if err != nil {
		return err
	}
	before := s.Label()
	s.Renamed = name
	k.emitSpace(k.home.HoldingOf(s))
	k.Say("%s is now called %s; its folder stays %s", before, name, s.Folder())
	return nil
}

func checkName(flag, name string) error {
	if !spaceName().MatchString(name) {
		return exit.Usagef("%s: %.40q is not a word of up to 32 letters, digits and dashes, such as anna", flag, name)
	}
	return nil
}
