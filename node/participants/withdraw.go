package participants

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/typed"
)

// ErrNotInvited says that a node has no unused invitation for a name.
var ErrNotInvited = errkind.New(errkind.Invalid, "this node has no unused invitation")

// Withdraw forgets all unused invitations for a name, and returns how many they were. That is on disk when it returns.
// Expired ones go too, so that a clock that is set back revives none.
func (k *Keeper) Withdraw(name string) (count int, err error) {
	name = typed.Name(name)
	err = k.commit(func(s state) (state, error) {
		left := slices.DeleteFunc(slices.Clone(s.invitations), func(i issued) bool { return i.UsedBy.IsZero() && i.Name == name })
		if count = len(s.invitations) - len(left); count == 0 {
			return s, fmt.Errorf("%w for %q%s", ErrNotInvited, name, whyNone(s.invitations, name))
		}
		s.invitations = left
		return s, nil
	})
	return count, err
}

// whyNone ends the sentence that a name has no unused invitation.
func whyNone(all []issued, name string) string {
	var others []string
	for _, i := range all {
		if i.Name == name {
			return ": it has been used"
		}
		if i.UsedBy.IsZero() {
			others = append(others, i.Name)
		}
	}
	if len(others) == 0 {
		return ""
	}
	slices.Sort(others)
	return ", only for " + strings.Join(slices.Compact(others), ", ")
}
