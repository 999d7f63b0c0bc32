package messages

// Invitation is printed by network invite.
type Invitation struct {
	Code     string `json:"code"`             // the line to send; it is a secret
	Name     string `json:"name"`             // of the invited participant
	Merchant bool   `json:"merchant"`         // the participant runs no node
	Quota    int64  `json:"quota,omitempty"`  // a merchant's bytes on each node; 0 for no limit
	Expires  Time   `json:"expires,omitzero"` // when the invitation ends
	Scope    string `json:"scope"`            // from where its addresses work: machine, local or internet
}

// MessageType implements Message.
func (Invitation) MessageType() string { return "network_invitation" }

// Entered is printed by network create, with the type "network_created", and by network join, with the type
// "network_joined", once this machine takes part. An error follows it if the node could not be started.
type Entered struct {
	Type string `json:"-"` // of the message

	Network     string       `json:"network"`
	ID          string       `json:"network_id"`
	Name        string       `json:"name"` // of this participant
	Fingerprint string       `json:"fingerprint"`
	Role        string       `json:"role"`                 // operator or merchant
	Quota       int64        `json:"quota,omitempty"`      // a merchant's bytes on each node; 0 for no limit
	InvitedBy   *Participant `json:"invited_by,omitempty"` // the inviter; the founder has none
	Node        *EnteredNode `json:"node,omitempty"`       // a merchant has none
}

// MessageType implements Message.
func (m Entered) MessageType() string { return m.Type }

type EnteredNode struct {
	Dir         string   `json:"dir"`                    // the node's folder
	Fingerprint string   `json:"server_fingerprint"`     // which operators compare before they admit it
	Offered     int64    `json:"offered"`                // bytes
	OperatorKey string   `json:"operator_key,omitempty"` // the file, unless it has been put away
	Service     string   `json:"service,omitempty"`      // the name of its service
	Running     bool     `json:"running"`                // the node runs now
	Reach       string   `json:"reach,omitempty"`        // open, partly, relayed, shut or unknown
	Relays      []string `json:"relays,omitempty"`       // the names of their operators
}

type Participant struct {
	Name        string `json:"name"` // of the participant
	Fingerprint string `json:"fingerprint"`
}

// Mended is printed by network mend once this machine knows the node's new address.
type Mended struct {
	Network  string `json:"network"`
	Operator string `json:"operator"` // of the node that has moved
	Node     bool   `json:"node"`     // this machine's own node knows the address too
}

// MessageType implements Message.
func (Mended) MessageType() string { return "network_mended" }

// NodeAddress is printed by node address.
type NodeAddress struct {
	Line      string   `json:"line"`      // for holdfast network mend, and for --bootstrap
	Addresses []string `json:"addresses"` // in the line
}

// MessageType implements Message.
func (NodeAddress) MessageType() string { return "node_address" }
