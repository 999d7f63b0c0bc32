package messages

// KeepLine is printed by offsite keep for a line that goes to the owner of a copy.
type KeepLine struct {
	Name      string   `json:"name"`      // of the space
	Kind      string   `json:"kind"`      // pairing, reading or address
	Line      string   `json:"line"`      // the text to send to the owner
	Addresses []string `json:"addresses"` // of this machine

	Limit LineLimit `json:"limit,omitempty"` // of the first address: machine, local or may_change
}

// LineLimit says from where a line cannot be used, or why it may stop working.
type LineLimit string

// The limits.
const (
	LimitMachine   LineLimit = "machine"
	LimitLocal     LineLimit = "local"
	LimitMayChange LineLimit = "may_change"
)

// MessageType implements Message.
func (KeepLine) MessageType() string { return "keep_line" }

// OffsiteAdded is printed by offsite add, before the first copy.
type OffsiteAdded struct {
	ID       string   `json:"id"`             // of the copy
	Address  string   `json:"address"`        // of the copy
	Name     string   `json:"name,omitempty"` // of a friend
	Locked   bool     `json:"locked"`         // the provider's locks were proved
	Known    bool     `json:"known"`          // the vault had this copy already
	KitLines []string `json:"kit_lines"`      // to add to the recovery kit
}

// MessageType implements Message.
func (OffsiteAdded) MessageType() string { return "offsite_added" }
