package devices

import (
	"fmt"

	"holdfast/internal/armour"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/local"
)

// RequestToJoin makes this machine's keys for a vault and returns the text that its owner
// needs in order to enrol them. Nobody is spoken to. Name is what this machine will
// call the vault, or empty; device what the machine is called.
func RequestToJoin(h local.Home, name, device string, o local.Options) (text []byte, key ident.PublicKey, err error) {
	if name != "" {
		if _, err := h.FreeName(name); err != nil {
			return nil, key, err
		}
	}
	h.SweepPending(o.WithDefaults())
	private, index, err := local.NewDeviceKeys()
	if err != nil {
		return nil, key, err
	}
	key = private.Public()
	signed, err := ledger.SignJoinRequest(private, ledger.JoinRequest{
		Name: local.ShortName(device), Index: index.Recipient().String(), Created: ledger.Millis(o.WithDefaults().Now()),
	})
	if err == nil {
		text, err = armour.Encode(local.LabelRequest, signed)
	}
	if err == nil {
		err = h.SavePending(name, private, index)
	}
	if err != nil {
		return nil, key, fmt.Errorf("make join request: %w", err)
	}
	return text, key, nil
}

// ReadRequest reads the file with which a machine asks to be enrolled.
func ReadRequest(path string) (ledger.JoinRequest, error) {
	text, err := armour.ReadFile(path)
	if err != nil {
		return ledger.JoinRequest{}, fmt.Errorf("read join request: %w", err)
	}
	var s ident.Signed
	if err := armour.Decode(local.LabelRequest, text, &s); err != nil {
		return ledger.JoinRequest{}, fmt.Errorf("read join request: %w", err)
	}
	r, err := ledger.VerifyJoinRequest(s)
	if err != nil {
		return ledger.JoinRequest{}, fmt.Errorf("read join request: %w: %w", local.ErrArmour, err)
	}
	return r, nil
}
