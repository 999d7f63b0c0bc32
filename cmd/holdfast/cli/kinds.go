package cli

import "holdfast/vault/datakind"

// kindsMessage is printed by recover --offline, and by hold list in a vault with buckets.
// It says what the command does with each kind of data.
type kindsMessage struct {
	Kinds datakind.Report `json:"kinds"` // one for each kind of data
}

func (kindsMessage) MessageType() string { return "kinds" }

// EmitKinds writes a report as a message of its own, if the output is JSON.
func (a *App) EmitKinds(r datakind.Report) { a.Record(kindsMessage{r}) }

// PrintKinds writes what a command has handled after a word such as "checked", and says what it has left out.
// It writes nothing if the output is JSON.
func (a *App) PrintKinds(verb string, r datakind.Report) {
	if text := r.Handled(); text != "" && !a.JSON {
		a.PrintSentence(verb + ": " + text)
	}
	a.SayOmissions(r)
}

// SayOmissions says which kinds of data a command has left out.
func (a *App) SayOmissions(r datakind.Report) {
	for _, line := range r.Omissions() {
		a.Say("%s", line)
	}
}
