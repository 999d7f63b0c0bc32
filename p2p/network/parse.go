package network

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// record is any record, decoded. It does not change once a list holds it.
type record struct {
	signed ident.Signed
	id     ident.CID
	slot
	key     ident.PublicKey // that has signed
	counter int64
	yes     bool        // a vote to remove, or a departure, that is not taken back
	keep    []ident.CID // of a vote

	proof    ident.Signed // an admission's request, or a claim's consent
	admitted Applicant    // by an admission or the founding
	quota    int64
	time     int64
}

// slot is where a list holds one record only.
type slot struct {
	kind      kind
	by        ident.PublicKey // the participant that speaks
	subject   ident.PublicKey // a claim's owner, a vote's target, a departure's node
	admission ident.CID
}

// size is what a record takes of a list's room.
func (r *record) size() int { return len(r.signed.Object) + 2*ident.SignatureSize }

// replaces reports whether r goes before another record of its slot.
//
// SPEC: the higher counter wins, then the lower CID
func (r *record) replaces(old *record) bool {
	return r.counter > old.counter || r.counter == old.counter && r.id.Compare(old.id) < 0
}

// errNewer marks a record that only a later program reads.
var errNewer = errors.New("unknown kind or version")

// parse decodes a record. It verifies no signature.
func parse(signed ident.Signed) (*record, error) {
	var head struct {
		Kind kind `cbor:"kind"`
	}
	if len(signed.Object) > MaxRecord {
		return nil, fmt.Errorf("%w: %w", ErrRecord, wire.ErrTooLong)
	}
	r := &record{signed: signed, id: signed.CID()}
	err := wire.DecodeVersion(signed.Object, version, &head)
	if err == nil {
		r.kind = head.Kind
		err = r.decode()
	}
	switch {
	case errors.Is(err, wire.ErrVersion), errors.Is(err, errNewer):
		return nil, errNewer
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrRecord, err)
	case r.counter < 0 || r.quota < 0 || r.time < 0 || r.time > maxTime:
		return nil, fmt.Errorf("%w: a number is out of range", ErrRecord)
	}
	return r, nil
}

// maxTime is the end of the year 9999, in milliseconds.
const maxTime = 253402300799999

func (r *record) decode() (err error) {
	switch p := r.signed.Object; r.kind {
	case kindFounding:
		var f founding
		err = wire.Decode(p, &f)
		r.proof, r.admitted.Pass, r.time = f.Cert, f.Pass, f.Time
	case kindAdmission:
		var a admission
		err = wire.Decode(p, &a)
		r.by, r.key, r.admission, r.proof, r.quota, r.time = a.Operator, a.Node, r.id, a.Request, a.Quota, a.Time
	case kindClaim:
		var c claim
		err = wire.Decode(p, &c)
		r.by, r.key, r.subject = c.Participant, c.Pass, c.Owner
		r.proof = ident.Signed{Object: c.Participant.Bytes(), Signature: c.Consent}
	case kindVote:
		var v vote
		err = wire.Decode(p, &v)
		r.by, r.key, r.subject, r.counter, r.yes, r.keep = v.Operator, v.Node, v.Target, v.Counter, v.Remove, v.Keep
	case kindDeparture:
		var d departure
		err = wire.Decode(p, &d)
		r.by, r.key, r.subject, r.counter, r.yes = d.Operator, d.Node, d.Node, d.Counter, d.Leaving
	default:
		err = errNewer
	}
	return err
}

// verify checks every signature in a record that follows the founding.
func (l *List) verify(r *record) error {
	err := r.signed.Verify(r.key, r.kind, l.id)
	switch {
	case err != nil:
	case r.kind == kindAdmission:
		r.admitted, err = l.applicant(r.proof)
	case r.kind == kindClaim:
		err = r.proof.Verify(r.subject, labelOwner, l.id)
	}
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrRecord, r.kind, err)
	}
	return nil
}

// parseFounding verifies a founding, and returns it with the network's name.
func parseFounding(signed ident.Signed) (*record, string, error) {
	r, err := parse(signed)
	if err != nil || r.kind != kindFounding {
		return nil, "", fmt.Errorf("%w: the list does not begin with a founding", ErrRecord)
	}
	cert, err := ledger.VerifyNodeCertificate(r.proof)
	if err == nil {
		err = errors.Join(CheckName(cert.Name), signed.Verify(cert.Node, kindFounding, ident.CID{}))
	}
	if err != nil {
		return nil, "", fmt.Errorf("%w: founding: %w", ErrRecord, err)
	}
	r.admitted = Applicant{cert.Operator, cert.Name, cert.Node, r.admitted.Pass}
	return r, cert.Network, nil
}
