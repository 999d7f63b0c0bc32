package messages

import "holdfast/internal/remedy"

// Failure is printed by any command that fails, as the last line on standard error.
type Failure struct {
	Code    int           `json:"code"` // the exit code
	Message string        `json:"message"`
	Error   FailureDetail `json:"error"`             // the details
	Input   *BadInput     `json:"input,omitempty"`   // if the command line is known to have caused the failure
	WaysOn  []Way         `json:"ways_on,omitempty"` // what can be done if too few members vote

	Remedies remedy.Plan `json:"remedies,omitempty"` // the steps that the hint words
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
	Name  string    `json:"way"`   // new_vault, rescue or new_disk
	Text  string    `json:"text"`  // the way in words
	Steps []WayStep `json:"steps"` // what to do, in order
}

// WayStep is a command, or with Text alone something to do by hand.
type WayStep struct {
	Text    string `json:"text,omitempty"`    // the step in words
	Command string `json:"command,omitempty"` // to type; absent for a step by hand
}

// Unread is printed by backup, on standard error, for each item that it could not read.
type Unread struct {
	During string `json:"during"` // archival
	Item   string `json:"item"`   // its path
	Path
	Error      UnreadCause `json:"error"`      // why it could not be read
	Attributes bool        `json:"attributes"` // only extended attributes are missing
}

// MessageType implements Message.
func (Unread) MessageType() string { return "error" }

// UnreadCause is why an item could not be read.
type UnreadCause struct {
	Message string `json:"message"`
}
