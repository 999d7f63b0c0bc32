package requeststest

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// StoreSeat is a member without a network between: its own store answers.
type StoreSeat struct{ Store *member.Store }

func (s StoreSeat) Request(_ context.Context, vault ident.CID, request, successor ident.Signed) error {
	return s.Store.Request(vault, request, successor)
}

func (s StoreSeat) Opine(_ context.Context, vault ident.CID, stance ledger.Stance, opinion ident.Signed) error {
	return s.Store.Opine(vault, stance, opinion)
}

func (s StoreSeat) Cases(_ context.Context, vault, after ident.CID) ([][]byte, error) {
	return s.Store.Cases(vault, after, 0)
}

func (s StoreSeat) Confirm(_ context.Context, vault ident.CID, confirmation ident.Signed) error {
	return s.Store.Confirm(vault, confirmation)
}

func (s StoreSeat) Confirmations(_ context.Context, vault ident.CID) ([]ident.Signed, error) {
	return s.Store.Confirmations(vault)
}

func (s StoreSeat) Free(_ context.Context, vault, request, after ident.CID) ([]ident.CID, bool, error) {
	return s.Store.Free(vault, request, after)
}

func (s StoreSeat) Consent(_ context.Context, vault ident.CID, release []byte) (ident.Signed, error) {
	return s.Store.Consent(vault, ident.PublicKey{}, release)
}

func (s StoreSeat) Release(_ context.Context, vault ident.CID, certificate []byte) error {
	return s.Store.Release(vault, certificate)
}

func (s StoreSeat) Released(_ context.Context, vault ident.CID, from int64, limit int) ([][]byte, error) {
	list, err := s.Store.Released(vault, from, limit)
	var out [][]byte
	for _, r := range list {
		p, encodeErr := r.Encode()
		err = errors.Join(err, encodeErr)
		out = append(out, p)
	}
	return out, err
}

func (s StoreSeat) Undo(_ context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	return s.Store.Undo(vault, undo)
}

func (s StoreSeat) Undone(_ context.Context, vault ident.CID, certificate []byte) error {
	return s.Store.Undone(vault, certificate)
}

func (s StoreSeat) Standing(_ context.Context, vault ident.CID, nonce [16]byte, releases []ident.CID) (ident.Signed, error) {
	return s.Store.Standing(vault, nonce, releases)
}
