package deleting

import (
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/vault/deletion/requests"
)

// WhoMayUndo gives a refusal the hint that fits an undo.
func WhoMayUndo(err error) error {
	if !errors.Is(err, requests.ErrNoSay) {
		return err
	}
	return exit.WithHint(errors.New("this device or key may not undo a deletion"), exit.NoRight, "use a device with full rights, the kit (--phrase-file FILE), or a guardian's key (--key FILE)")
}

// takenBackMessage is printed by trash undo and restore --from-trash for each snapshot that is back.
type takenBackMessage struct {
	ID      string `json:"id"` // of the snapshot
	ShortID string `json:"short_id"`
}

func (takenBackMessage) MessageType() string { return "taken_back" }

func PrintTakenBack(a *cli.App, back []ident.CID) {
	for _, id := range back {
		a.Reportf(takenBackMessage{ID: id.Hex(), ShortID: id.Hex()[:8]}, "snapshot %.8s is back from the trash\n", id.Hex())
	}
}
