package nodecmd

import (
	"time"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/node/volume"
)

// initMessage is printed by node init.
type initMessage struct {
	Dir      string   `json:"dir"`  // the node's folder
	Node     string   `json:"node"` // its key
	PeerID   string   `json:"peer_id"`
	Operator string   `json:"operator"` // its operator's key
	Network  string   `json:"network"`
	Zone     string   `json:"zone"`
	Capacity int64    `json:"capacity"` // in bytes
	Expires  cli.Time `json:"certificate_expires,omitzero"`
}

func (initMessage) MessageType() string { return "node_init" }

// statusMessage is printed by node status.
type statusMessage struct {
	node.Status
	SavedKeys site.KeysState `json:"saved_keys,omitempty"` // missing, outdated or current
}

func (statusMessage) MessageType() string { return "node_status" }

// scrubMessage is printed by node scrub.
type scrubMessage struct {
	volume.ScrubStatus
}

func (scrubMessage) MessageType() string { return "node_scrub" }

// volumesMessage is printed by all node volume commands.
type volumesMessage struct {
	Volumes []volume.Status `json:"volumes"` // all of the node's
}

func (volumesMessage) MessageType() string { return "node_volumes" }

// doctorMessage is printed by node doctor.
type doctorMessage struct {
	Result node.Result    `json:"result"` // the worst of all checks
	Checks []node.Finding `json:"checks"` // what each check has found
}

func (doctorMessage) MessageType() string { return "node_doctor" }

// canStopMessage is printed by node can-stop.
type canStopMessage struct {
	drain.StopReport
}

func (canStopMessage) MessageType() string { return "node_can_stop" }

// drainMessage is printed by node drain at the end, or with --no-wait at once.
type drainMessage struct {
	drain.Status
}

func (drainMessage) MessageType() string { return "node_drain" }

// drainProgressMessage is printed by node drain and node leave whenever the progress changes.
type drainProgressMessage struct {
	Stage      string `json:"stage"`       // always drain
	ShardsLeft int64  `json:"shards_left"` // still to move
	BytesLeft  int64  `json:"bytes_left"`  // their size
	Shards     int64  `json:"shards"`      // at the start of the drain
	Waits      string `json:"waits"`       // what the drain waits for
}

func (drainProgressMessage) MessageType() string { return "status" }

// drainCancelledMessage is printed by node drain --cancel and node leave --cancel.
type drainCancelledMessage struct {
	Dir       string `json:"dir"`       // the node's folder
	Cancelled bool   `json:"cancelled"` // always true
	Live      bool   `json:"live"`      // the running node has applied the change
}

func (drainCancelledMessage) MessageType() string { return "node_drain" }

// drainReceiptMessage is printed by node drain --verify.
type drainReceiptMessage struct {
	Node        string   `json:"node"`           // its key
	Operator    string   `json:"operator"`       // its operator's key
	Since       cli.Time `json:"since,omitzero"` // when the drain began
	Time        cli.Time `json:"time,omitzero"`  // when the receipt was made
	Vaults      []string `json:"vaults"`         // whose members have signed that the node holds nothing
	Unconfirmed int64    `json:"unconfirmed"`    // shards that no other holder has confirmed
	Without     []string `json:"without"`        // vaults that were left out
}

func (drainReceiptMessage) MessageType() string { return "node_drain_receipt" }

// pauseMessage is printed by node pause.
type pauseMessage struct {
	Dir    string   `json:"dir"`            // the node's folder
	Until  cli.Time `json:"until,omitzero"` // the announced end of the absence
	Reason string   `json:"reason"`         // as the operator has given it
	Live   bool     `json:"live"`           // the running node has applied the change
}

func (pauseMessage) MessageType() string { return "node_pause" }

// resumeMessage is printed by node resume when it ends a pause.
type resumeMessage struct {
	Dir  string `json:"dir"`  // the node's folder
	Live bool   `json:"live"` // the running node has applied the change
}

func (resumeMessage) MessageType() string { return "node_resume" }

// newVolumeMessage is printed by node resume with --new-volume or --saved-keys.
type newVolumeMessage struct {
	Dir    string `json:"dir"`    // the node's folder
	Node   string `json:"node"`   // its key
	Serial int64  `json:"serial"` // of the new certificate
}

func (newVolumeMessage) MessageType() string { return "node_resume" }

// allowMessage is printed by node allow for each vault that it allows or lists.
type allowMessage struct {
	Vault string    `json:"vault"`
	Quota int64     `json:"quota"`          // in bytes; 0 for no limit
	Grant bool      `json:"grant"`          // the allowance comes from an operator's grant
	Until *cli.Time `json:"until,omitzero"` // when the allowance ends
}

func (allowMessage) MessageType() string { return "node_allow" }

// disallowMessage is printed by node allow --remove.
type disallowMessage struct {
	Dir     string `json:"dir"` // the node's folder
	Vault   string `json:"vault"`
	Removed bool   `json:"removed"` // always true
}

func (disallowMessage) MessageType() string { return "node_allow" }

// requestMessage is printed by node request.
type requestMessage struct {
	Dir     string `json:"dir"`  // the node's folder
	Node    string `json:"node"` // its key
	PeerID  string `json:"peer_id"`
	Network string `json:"network"`
	Zone    string `json:"zone"`
	Serial  int64  `json:"serial"` // of the current certificate; 0 if there is none
	File    string `json:"file"`   // that holds the request
}

func (requestMessage) MessageType() string { return "node_request" }

// certificateFields is embedded in each message about a new certificate.
type certificateFields struct {
	Node     string   `json:"node"`     // its key
	Operator string   `json:"operator"` // its operator's key
	Zone     string   `json:"zone"`
	Serial   int64    `json:"serial"` // of the certificate
	Expires  cli.Time `json:"certificate_expires,omitzero"`
}

func certificateFieldsOf(c ledger.NodeCertificate) certificateFields {
	return certificateFields{Node: c.Node.String(), Operator: c.Operator.String(), Zone: c.Zone, Serial: c.Serial, Expires: cli.Time(time.UnixMilli(c.Expires))}
}

// certificateMessage is printed by node certificate.
type certificateMessage struct {
	certificateFields
	Name string `json:"name"` // of the operator
	Dir  string `json:"dir"`  // the node's folder
	Live bool   `json:"live"` // the running node uses the certificate
}

func (certificateMessage) MessageType() string { return "node_certificate" }

// certifiedMessage is printed by operator certify.
type certifiedMessage struct {
	certificateFields
	Network string `json:"network"`
	certificatePlace
}

func (certifiedMessage) MessageType() string { return "operator_certify" }

// certificatePlace says where a new certificate was written.
type certificatePlace struct {
	File string `json:"file,omitempty"` // with --out
	Dir  string `json:"dir,omitempty"`  // with --dir
	Live *bool  `json:"live,omitempty"` // with --dir: the running node uses the certificate
}

// operatorMessage is printed by operator init.
type operatorMessage struct {
	Name     string `json:"name"`     // of the operator
	Operator string `json:"operator"` // the public key
	KeyFile  string `json:"key_file"` // that holds the secret key
}

func (operatorMessage) MessageType() string { return "operator" }

// grantMessage is printed by operator grant.
type grantMessage struct {
	Operator string    `json:"operator"` // the key that has signed the grant
	Vault    string    `json:"vault"`
	Quota    int64     `json:"quota"`          // bytes on each node; 0 for no limit
	File     string    `json:"file"`           // that holds the grant
	Until    *cli.Time `json:"until,omitzero"` // when the grant ends
}

func (grantMessage) MessageType() string { return "operator_grant" }
