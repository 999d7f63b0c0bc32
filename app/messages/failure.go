package messages

// Warning is printed by any command, on standard error, for a problem that does not stop it.
type Warning struct {
	Message string `json:"message"`
}

// MessageType implements Message.
func (Warning) MessageType() string { return "warning" }

// Failure is printed by any command that fails, as the last line on standard error.
type Failure struct {
	Code    int           `json:"code"` // the exit code
	Message string        `json:"message"`
	Error   FailureDetail `json:"error"`
	WaysOn  []Way         `json:"ways_on,omitempty"` // what can be done if too few members vote
}

// MessageType implements Message.
func (Failure) MessageType() string { return "exit_error" }

type FailureDetail struct {
	Code    string `json:"code"`  // the name of the exit code, such as E_FULL
	Class   string `json:"class"` // permanent or temporary
	Hint    string `json:"hint"`  // the next step
	Message string `json:"message"`
}

// Way is one way to get backups going again in a vault without a quorum.
type Way struct {
	Name  string    `json:"way"` // new_vault, rescue or new_disk
	Text  string    `json:"text"`
	Steps []WayStep `json:"steps"`
}

// WayStep is a command, or with Text alone something to do by hand.
type WayStep struct {
	Text    string `json:"text,omitempty"`
	Command string `json:"command,omitempty"`
}
