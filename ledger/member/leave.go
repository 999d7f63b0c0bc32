package member

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// Leave records that this member asks to give up its vote. That cannot be taken back.
func (s *Store) Leave(vault ident.CID) error {
	v, err := s.voting(vault)
	if err != nil {
		return err
	}
	now := v.constitution()
	request, err := ledger.SignLeave(now.key, ledger.Leave{Vault: v.id, Charter: now.chain.Current().CID(), Operator: s.cfg.Operator})
	if err != nil {
		return err
	}
	return v.keepLeave(request)
}

// KeepLeave verifies and stores another member's request to leave.
func (s *Store) KeepLeave(vault ident.CID, request ident.Signed) error {
	v, err := s.voting(vault)
	if err != nil {
		return err
	}
	return v.keepLeave(request)
}

// Leaves returns by operator the requests to leave that stand: this member's own, and those that it was shown.
func (s *Store) Leaves(vault ident.CID) (map[ident.PublicKey]ident.Signed, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	standing, err := v.leaves()
	requests := map[ident.PublicKey]ident.Signed{}
	for operator, l := range standing {
		requests[operator] = l.Request
	}
	return requests, err
}

// storedLeave is a request to leave, with this member's first sight of it.
type storedLeave struct {
	Request ident.Signed `cbor:"request"`
	Seen    int64        `cbor:"seen"` // ms
}

func leaveKey(operator ident.PublicKey) []byte {
	return slices.Concat([]byte(aboutLeave), operator.Bytes())
}

func (v *vault) leaves() (map[ident.PublicKey]storedLeave, error) {
	chain := v.chain()
	standing := map[ident.PublicKey]storedLeave{}
	err := v.read(func(x index) error {
		for _, m := range chain.Current().Members {
			p := x.get(aboutBucket, leaveKey(m.Operator))
			if p == nil {
				continue
			}
			var l storedLeave
			if err := wire.Decode(p, &l); err != nil {
				return err
			}
			if _, err := chain.VerifyLeave(l.Request); err == nil { // otherwise it has left since, and returned
				standing[m.Operator] = l
			}
		}
		return nil
	})
	return standing, err
}

// keepLeave verifies and stores a request to leave, unless it is zero. The honest drivers then carry it out,
// whatever becomes of the motion that brought it.
//
// SPEC: A member stores each request to leave that it is shown.
func (v *vault) keepLeave(request ident.Signed) error {
	if request.IsZero() {
		return nil
	}
	operator, err := v.chain().VerifyLeave(request)
	if err != nil {
		return err
	}
	standing, err := v.leaves()
	if _, known := standing[operator]; err != nil || known {
		return err
	}
	p, err := wire.Encode(storedLeave{Request: request, Seen: ledger.Millis(v.store.cfg.Now())})
	if err != nil {
		return err
	}
	return v.upkeep(func(x index) error { return x.put(aboutBucket, leaveKey(operator), p) })
}
