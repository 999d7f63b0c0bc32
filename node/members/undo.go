package members

import (
	"fmt"

	"holdfast/ledger"
)

// VerifyUndo holds that a quorum has taken a release back.
func VerifyUndo(chain ledger.Chain, release ledger.Release, cert []byte) error {
	u, err := ledger.ReadUndoCertificate(cert)
	if err != nil {
		return err
	}
	charter, ok := chain.At(u.Charter)
	if !ok {
		return fmt.Errorf("%w: %v", ledger.ErrCharter, u.Charter)
	}
	u, err = ledger.VerifyUndoCertificate(cert, charter)
	if err == nil && (u.Release != release.CID() || !chain.Undoes(u.Charter, release.Charter)) {
		err = fmt.Errorf("%w: undo of deletion %v under %v", ledger.ErrMismatch, u.Release, u.Charter)
	}
	return err
}
