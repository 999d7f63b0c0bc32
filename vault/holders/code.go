package holders

import (
	"fmt"
	"strings"

	"holdfast/erasure"
	"holdfast/internal/errkind"
	"holdfast/ledger"
)

var (
	// ErrCode says that members would refuse every backup with a code.
	ErrCode = errkind.New(errkind.Invalid, "the operators accept no backup with this erasure code")
	// ErrNoBackups says that the code of the charter in force is such a one.
	ErrNoBackups = errkind.New(errkind.Config, "no backup is possible")
)

// CheckCode returns an ErrCode that names codes that would do, if members would refuse every
// backup under a charter with a code.
func CheckCode(c ledger.Charter, code erasure.Code) error {
	if c.Takes(code) {
		return nil
	}
	var others []string
	for _, o := range c.Codes(code.K) {
		others = append(others, o.String())
	}
	return fmt.Errorf("%w: %v survives the loss of %d operators, and with %d voting operators it has to survive that of %d; possible: %s",
		ErrCode, code, code.N-code.K, len(c.Members), c.Away(), strings.Join(others, ", "))
}
