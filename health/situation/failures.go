package situation

import "holdfast/internal/remedy"

// The kinds of two remedies for a failed command.
const (
	AskForSpace remedy.Kind = "ask_for_space"
	NodesReturn remedy.Kind = "nodes_return" // the failure ends when the vault's nodes work again
)

// ForKeptRoom returns the remedies for a vault whose new data the nodes refuse for the sake of other participants.
func ForKeptRoom(vault string, hasQuorum bool) remedy.Plan {
	more := MoreSpace(AskForSpace, "stored data can be restored; ask the operators for more space", "SIZE")
	return append(remedy.Plan{more}, BesideKeptRoom(vault, hasQuorum)...)
}
