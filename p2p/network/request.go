package network

import (
	"cmp"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// request is what a joiner signs: an operator with its node's key, a merchant with its pass.
type request struct {
	V    int64           `cbor:"v"`
	Name string          `cbor:"name,omitempty"` // a merchant's; an operator's is in the certificate
	Cert ident.Signed    `cbor:"cert,omitzero"`
	Pass ident.PublicKey `cbor:"pass"`
}

// Applicant is what a verified request says.
type Applicant struct {
	Key  ident.PublicKey // the operator key, or a merchant's pass
	Name string
	Node ident.PublicKey // zero for a merchant
	Pass ident.PublicKey
}

// SignOperatorRequest asks for a node and its operator to be admitted.
func SignOperatorRequest(network ident.CID, node ident.PrivateKey, cert ident.Signed, pass ident.PublicKey) (ident.Signed, error) {
	return sign(node, labelRequest, network, request{V: version, Cert: cert, Pass: pass})
}

// SignMerchantRequest asks for a merchant to be admitted.
func SignMerchantRequest(network ident.CID, pass ident.PrivateKey, name string) (ident.Signed, error) {
	return sign(pass, labelRequest, network, request{V: version, Name: name, Pass: pass.Public()})
}

// Applicant verifies a request to join this network. The error wraps ErrRecord.
func (l *List) Applicant(signed ident.Signed) (Applicant, error) {
	a, err := l.applicant(signed)
	if err != nil {
		return Applicant{}, fmt.Errorf("%w: request: %w", ErrRecord, err)
	}
	return a, nil
}

func (l *List) applicant(signed ident.Signed) (a Applicant, err error) {
	var r request
	if len(signed.Object) > ledger.MaxSmall {
		return a, wire.ErrTooLong
	}
	if err := wire.DecodeVersion(signed.Object, version, &r); err != nil {
		return a, err
	}
	a = Applicant{Key: r.Pass, Name: r.Name, Pass: r.Pass}
	if !r.Cert.IsZero() {
		cert, err := ledger.VerifyNodeCertificate(r.Cert)
		if err != nil {
			return a, err
		}
		if cert.Network != l.name {
			return a, fmt.Errorf("the certificate is for network %s", cert.Network)
		}
		a = Applicant{cert.Operator, cert.Name, cert.Node, r.Pass}
	}
	if err := CheckName(a.Name); err != nil {
		return a, err
	}
	return a, signed.Verify(cmp.Or(a.Node, a.Pass), labelRequest, l.id)
}
