package object

import (
	"errors"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
)

// Refusals remembers over several commits which holders take nothing: for a quota, a full
// disk, or one that cannot be written. They are asked first. It is safe for concurrent use.
type Refusals interface {
	Refused(node ident.PublicKey) bool
	// Note is told of each row, of size bytes, that a holder takes or refuses for a reason that lasts.
	Note(node ident.PublicKey, size int, refuses bool)
}

type noRefusals struct{}

func (noRefusals) Refused(ident.PublicKey) bool    { return false }
func (noRefusals) Note(ident.PublicKey, int, bool) {}

// refuses reports whether a holder has said itself that it does not take a row, and would
// say so again.
func refuses(err error) bool {
	var refusal *rpc.Refusal
	return errors.As(err, &refusal) && !errors.Is(err, rpc.ErrBusy)
}
