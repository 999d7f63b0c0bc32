package messages

// Server is one installation of an operator's node.
type Server struct {
	Name        string `json:"name"`               // the operator's
	Operator    string `json:"operator"`           // its key
	Node        string `json:"node"`               // the node's key
	Fingerprint string `json:"server_fingerprint"` // which operators compare before they admit it
}

// Admission is printed by network admit.
type Admission struct {
	Server
	Withdrawn bool          `json:"withdrawn"`         // this operator has taken its admission back
	Needed    int           `json:"admissions_needed"` // further ones, for the vault that lacks most
	Missing   []Participant `json:"missing"`           // members that have not admitted it, or do not answer
}

// MessageType implements Message.
func (Admission) MessageType() string { return "network_admission" }
