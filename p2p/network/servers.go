package network

import (
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// Servers returns the servers with which operators have joined. A node that was rebuilt since may be another server.
func (l *List) Servers() (all []ledger.Server) {
	for _, r := range l.records {
		if r.admitted.Node.IsZero() {
			continue
		}
		var asked request
		if r.kind == kindFounding {
			asked.Cert = r.proof
		} else if wire.Decode(r.proof.Object, &asked) != nil {
			continue
		}
		if cert, err := ledger.VerifyNodeCertificate(asked.Cert); err == nil {
			all = append(all, cert.Server())
		}
	}
	return all
}
