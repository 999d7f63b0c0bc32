package failure

import (
	"errors"

	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/replica"
)

// LapseError says that this device was revoked, or that its grant has ended.
type LapseError struct {
	Err  error
	Next string // how it gets its rights back
}

func (e *LapseError) Error() string { return e.Err.Error() }
func (e *LapseError) Unwrap() error { return e.Err }

// Lapse explains a refusal by the state of the session's grant. It returns nil for any other failure, and for none.
func Lapse(s *vault.Session, err error) *LapseError {
	if !errors.Is(err, replica.ErrNoRight) && !errors.Is(err, ledger.ErrForbidden) {
		return nil
	}
	g, unread := ledger.ReadGrant(s.Replica.Profile.Grant)
	_, enrolled := s.Replica.History.Grants[s.Replica.Device()]
	switch {
	case errors.Is(err, ledger.ErrRevoked):
		join := "holdfast vault join --name " + s.Replica.Name()
		if g.Rights == ledger.Gateway {
			join += " --rights gateway"
		}
		return &LapseError{err, "the owner has revoked this device; to enrol this machine again: " + join + " --phrase-file KIT; " +
			"if you did not revoke it, someone else has the words: holdfast release list --phrase-file KIT shows what they have requested, " +
			"and holdfast vault move takes the data out of their reach"}
	case unread != nil || g.ValidAt(s.Replica.Options.Now()) == nil:
		return nil
	case enrolled:
		return &LapseError{err, HintRenewDevice(s.Replica.History.DeviceRef(s.Replica.Device()))}
	}
	return &LapseError{err, "recover the vault again: holdfast recover --name " + s.Replica.Name() + " --phrase-file KIT"}
}

// HintRenewDevice is the step for a device whose grant ends.
func HintRenewDevice(ref string) string {
	return "the owner runs: holdfast vault device renew " + ref + " --expires 1y --phrase-file KIT"
}
