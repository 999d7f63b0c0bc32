package labcmd

import "holdfast/testnet"

// demoStepMessage is printed by demo when a step begins.
type demoStepMessage struct {
	Step  int    `json:"step"`  // its number
	Title string `json:"title"` // what it does
}

// MessageType implements cli.Message.
func (demoStepMessage) MessageType() string { return "demo_step" }

// demoNoteMessage is printed by demo for what a step has found.
type demoNoteMessage struct {
	Step int    `json:"step"` // the step's number
	Text string `json:"text"` // what it has found
}

// MessageType implements cli.Message.
func (demoNoteMessage) MessageType() string { return "demo_note" }

// demoSummaryMessage is printed by demo after its last step.
type demoSummaryMessage struct {
	SecondsElapsed float64 `json:"seconds_elapsed"`
	Steps          int     `json:"steps"`     // how many have run
	Identical      bool    `json:"identical"` // every restored file is the same as its source
}

// MessageType implements cli.Message.
func (demoSummaryMessage) MessageType() string { return "summary" }

// upMessage is printed by testnet up when the network is ready.
type upMessage struct {
	Dir           string   `json:"dir"` // the network's folder
	Network       string   `json:"network"`
	Nodes         []string `json:"nodes"`          // their names
	Bootstrap     []string `json:"bootstrap"`      // their addresses
	BootstrapFile string   `json:"bootstrap_file"` // that holds those addresses
}

// MessageType implements cli.Message.
func (upMessage) MessageType() string { return "testnet_up" }

// webMessage is printed by testnet web and testnet up --web when the page is served.
type webMessage struct {
	URL string `json:"url"` // of the network's page
}

// MessageType implements cli.Message.
func (webMessage) MessageType() string { return "testnet_web" }

// nodeMessage is printed by testnet status for each node.
type nodeMessage struct {
	testnet.NodeState
}

// MessageType implements cli.Message.
func (nodeMessage) MessageType() string { return "testnet_node" }

// changedMessage is printed by testnet add, break, heal and down, as "testnet_add", "testnet_break",
// "testnet_heal" and "testnet_down".
type changedMessage struct {
	Action string   `json:"action"` // what was done
	Nodes  []string `json:"nodes"`  // the names of the nodes concerned

	kind string
}

// MessageType implements cli.Message.
func (m changedMessage) MessageType() string { return m.kind }
