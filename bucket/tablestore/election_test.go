package tablestore

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/seal"
)

func TestADeviceWithoutTheNewestKeyTakesNoReplacedTable(t *testing.T) {
	var keys [2]seal.Identity
	var lanes [2]ident.PublicKey
	for i := range keys {
		var err error
		if keys[i], err = seal.NewIdentity([32]byte{byte(i + 1)}); err != nil {
			t.Fatal(err)
		}
		lanes[i] = ident.NewPrivateKey([32]byte{byte(i + 1)}).Public()
	}
	e := election{lanes: map[ident.PublicKey]lane{
		lanes[0]: {generation: 1, head: head{manifest: manifest{Generation: 1, Epoch: 1}}},
		lanes[1]: {generation: 1, unusable: ErrUnusable},
	}}
	e.Recipient, e.Identities = keys[1].Recipient(), keys[:1]
	if _, err := e.head(); !errors.Is(err, ErrUnusable) {
		t.Errorf("without the newest key: %v, want ErrUnusable", err)
	}
	e.Identities = keys[:]
	if h, err := e.head(); err != nil || h.Epoch != 1 {
		t.Errorf("with all keys, another lane's garbage gives epoch %d, %v", h.Epoch, err)
	}
}
