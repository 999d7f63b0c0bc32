package shardrpc

import (
	"errors"

	"holdfast/internal/errkind"
)

// The refusals of a closed network. Each travels as the refusal that it wraps, which is all that older programs see.
var (
	ErrUnclaimed     error = errkind.With(errkind.NoRight, &narrowed{1, ErrForbidden, "this network is closed, and no participant has claimed the vault"})
	ErrRemoved       error = errkind.With(errkind.NoRight, &narrowed{2, ErrForbidden, "the vault's participant was removed from the network"})
	ErrMerchantQuota error = &narrowed{3, ErrQuota, "the merchant's quota is used up"}
	ErrKeptRoom      error = &narrowed{4, ErrQuota, "the rest of the node is kept for participants that use less"}
)

// narrowed is one cause of a refusal. Its number is the refusal's `about`.
type narrowed struct {
	number  byte
	refusal error
	text    string
}

func (n *narrowed) Error() string { return n.text }

func (n *narrowed) Unwrap() error { return n.refusal }

func packCause(err error) []byte {
	var n *narrowed
	if errors.As(err, &n) {
		return []byte{n.number}
	}
	return nil
}

// unpackCause yields the plain refusal for a cause that this program does not know.
func unpackCause(refusal error) func([]byte) (error, error) {
	return func(about []byte) (error, error) {
		for _, cause := range []error{ErrUnclaimed, ErrRemoved, ErrMerchantQuota, ErrKeptRoom} {
			if errors.Is(cause, refusal) && string(packCause(cause)) == string(about) {
				return cause, nil
			}
		}
		return refusal, nil
	}
}
