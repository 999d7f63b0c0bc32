package failure

import (
	"errors"

	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/replica"
)

// LapseError says that this device was revoked, or that its grant has ended.
type LapseError struct {
	Err  error
	Next remedy.Plan // how it gets its rights back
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
		join := remedy.Command{"vault", "join", "--name", s.Replica.Name()}.WithIf(g.Rights == ledger.Gateway, "--rights", "gateway")
		return &LapseError{err, remedy.Plan{
			remedy.Stepf("the owner has revoked this device; to enrol this machine again: %v", join.With("--phrase-file", "KIT")),
			remedy.Stepf("someone else has the words: %v shows what they have requested, and %v takes the data out of their reach",
				remedy.Command{"release", "list", "--phrase-file", "KIT"}, remedy.Command{"vault", "move"}).When("if you did not revoke it"),
		}}
	case unread != nil || g.ValidAt(s.Replica.Options.Now()) == nil:
		return nil
	case enrolled:
		return &LapseError{err, remedy.Plan{HintRenewDevice(s.Replica.History.DeviceRef(s.Replica.Device()))}}
	}
	return &LapseError{err, remedy.Planf("recover the vault again: %v", remedy.Command{"recover", "--name", s.Replica.Name(), "--phrase-file", "KIT"})}
}

// HintRenewDevice is the step for a device whose grant ends.
func HintRenewDevice(ref string) remedy.Remedy {
	return remedy.Stepf("the owner runs: %v", remedy.Command{"vault", "device", "renew", ref, "--expires", "1y", "--phrase-file", "KIT"})
}
