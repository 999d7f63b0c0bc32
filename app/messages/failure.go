package messages

import (
	"slices"

	"holdfast/internal/remedy"
)

// Failure is printed by any command that fails, as the last line on standard error.
type Failure struct {
	Code    int           `json:"code"` // the exit code
	Message string        `json:"message"`
	Error   FailureDetail `json:"error"`
	WaysOn  []Way         `json:"ways_on,omitempty"` // what can be done if too few members vote

	Remedies []Remedy `json:"remedies,omitempty"` // the steps that the hint words, if their kinds are known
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

// Unread is printed by backup, on standard error, for each item that it could not read.
type Unread struct {
	During string `json:"during"` // archival
	Item   string `json:"item"`
	Path
	Error      UnreadCause `json:"error"`
	Attributes bool        `json:"attributes"` // only extended attributes are missing
}

// MessageType implements Message.
func (Unread) MessageType() string { return "error" }

// UnreadCause is why an item could not be read.
type UnreadCause struct {
	Message string `json:"message"`
}

// Remedy is one step of a hint.
type Remedy struct {
	Kind    remedy.Kind `json:"kind"`                // such as plug_in; empty for a step that has only words
	Text    string      `json:"text"`                // {command} in it marks the place of the command
	Command []string    `json:"arguments,omitempty"` // of holdfast; a word in capitals is for the reader to fill in
	Names   []string    `json:"names,omitempty"`     // the folders, operators or copies that it is about
}

// RemediesOf returns a plan in its JSON form, in the order of the hint. It is nil if no step has a kind.
func RemediesOf(plan remedy.Plan) (all []Remedy) {
	if !slices.ContainsFunc(plan, func(r remedy.Remedy) bool { return r.Kind != "" }) {
		return nil
	}
	for _, r := range plan.Ordered() {
		all = append(all, Remedy{r.Kind, r.Text, r.Command, r.Names})
	}
	return all
}

// Plan returns the steps that the hint words.
func (f Failure) Plan() (plan remedy.Plan) {
	for _, r := range f.Remedies {
		plan = append(plan, remedy.Remedy{Kind: r.Kind, Text: r.Text, Command: r.Command, Names: r.Names})
	}
	return plan
}
